// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// Returns the path of a program that comes with sf-node. It looks relative to the running program,
/// so an installation works under any prefix, and a build finds its sf-services and sf.
Result<std::string> FindOwnProgram(std::string_view name);

}  // namespace sf
