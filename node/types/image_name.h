// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

inline constexpr std::size_t kLongestImageName = 100;

bool FitsImageName(unsigned char c);

/// Returns whether `word` is a number with at most three letters after it. Where a disk is
/// expected, such a word is a size, valid or not.
bool LooksLikeSize(std::string_view word);

/// Returns kInvalid if requests would take `name` for something other than a user's own image.
Result<void> CheckImageName(const std::string& name, bool is_short_name);

}  // namespace sf
