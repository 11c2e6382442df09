// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/commands/host_check.h"
#include "node/options/config.h"

namespace sf {

/// Says for each of our running services whether it uses a program or library that has been
/// replaced, and whether a reboot is due. sf-upgrade reads these lines. Needs root and systemd.
std::vector<Finding> CheckRestarts(const Config& config);

}  // namespace sf
