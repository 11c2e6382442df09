// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace sf {

/// Old output of a terminal, for showing it again. Of its escape sequences, only those stay that
/// draw: colours, erasing, and moves of the cursor. A terminal would answer the others by typing,
/// or change its mode.
std::string WithoutTerminalQueries(std::string_view text);

/// The number of bytes of the character with which `text` begins, if a terminal would obey it
/// instead of showing it: a control character of the set C1, or one that changes the direction or
/// the line of what follows. Otherwise 0. It does not know the control characters of ASCII.
std::size_t UnicodeControlLength(std::string_view text);

}  // namespace sf
