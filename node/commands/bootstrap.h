// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/command.h"

namespace sf {

Command BootstrapCommand();

/// Returns the key in `file` or in SHAKENFIST_SYSTEM_KEY, or nothing if neither is given.
Result<std::optional<std::string>> ReadSystemKey(const std::string& file,
                                                 const Environment& environment);

}  // namespace sf
