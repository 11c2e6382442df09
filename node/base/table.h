// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace sf {

using TableRow = std::vector<std::string>;

/// Appends spaces until `text` takes `width` columns of a terminal.
std::string Padded(const std::string& text, std::size_t width);

/// Aligns the cells of `rows`, without trailing spaces. Only the last cell is wrapped, to fit a
/// terminal of `columns`, unless there is hardly any space for it.
std::string Aligned(const std::vector<TableRow>& rows, std::size_t columns = 0);

}  // namespace sf
