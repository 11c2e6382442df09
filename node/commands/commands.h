// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

/// Returns the commands of sf-node, in the order of its help.
std::vector<Command> NodeCommands();

}  // namespace sf
