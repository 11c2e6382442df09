// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/options/command.h"

namespace sf {

struct CommandLine {
  std::string help;  ///< If it is not empty, it is printed instead of running a command.
  Command command;   ///< with its parameters set, and prepared
  GlobalFlags flags;
};

/// Parses the command line. kInvalid if it is wrong, or shows a secret to other users.
Result<CommandLine> ReadCommandLine(const std::vector<Command>& commands,
                                    const std::vector<std::string>& arguments,
                                    const Environment& environment);

}  // namespace sf
