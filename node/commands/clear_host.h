// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/command.h"

namespace sf {

/// kConflict if this host has an instance of its node's cluster.
Result<void> CheckNoInstances(const Config& config);

/// Whether the cluster refuses this machine, because its node was deleted. False if the daemon has
/// not learnt of that, and the database does not answer.
bool WasDeleted(const Config& config);

Command ClearHostCommand();

}  // namespace sf
