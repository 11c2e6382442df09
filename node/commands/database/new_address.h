// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/options/config.h"
#include "node/options/config_file.h"

namespace sf {

/// Fails with the remedy if this machine has a replica of the database, but not its address.
Result<void> CheckReplicaAddress();

/// Moves such a replica to NODE_IP, and otherwise does nothing. The only replica keeps its files,
/// and sf-node is left stopped. One of several is copied anew from the others.
Result<void> FollowNewAddress(Config& config, OptionTexts& options, const std::string& config_file);

}  // namespace sf
