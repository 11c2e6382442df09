// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace sf {

/// Old output of a terminal, for showing it again. Of its escape sequences, only those stay that
/// draw: colours, erasing, and moves of the cursor. A terminal would answer the others by typing,
/// or change its mode.
std::string WithoutTerminalQueries(std::string_view text);

}  // namespace sf
