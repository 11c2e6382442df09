// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace sf {

/// Prepares old output of a terminal to be shown again. It keeps only the escape sequences that
/// draw: colours, erasing, and moves of the cursor. Other sequences would make a terminal type an
/// answer or change its mode.
std::string WithoutTerminalQueries(std::string_view text);

/// Returns the length in bytes of the first character of `text` if a terminal would obey it instead
/// of showing it, and otherwise 0. These are the control characters of the set C1, and those that
/// change the direction or the line of what follows. The control characters of ASCII do not count.
std::size_t UnicodeControlLength(std::string_view text);

}  // namespace sf
