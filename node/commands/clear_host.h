// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/options/config.h"

namespace sf {

/// kConflict if this host has an instance of its node's cluster.
Result<void> CheckNoInstances(const Config& config);

/// Whether the cluster refuses this machine, because its node was deleted. False if the daemon has
/// not learnt of that, and the database does not answer.
bool WasDeleted(const Config& config);

/// Removes what a daemon has created on this host outside STORAGE_PATH and leaves there when it
/// stops: its ends of the meshes, the NICs of guests, rules, the container that serves networks and
/// its image. Returns descriptions of what it removed. Idempotent.
///
/// kConflict if the daemon runs, or if an instance of its cluster is here. STORAGE_PATH tells which
/// cluster that is. If WasDeleted(), the daemon may join again afterwards.
Result<std::vector<std::string>> ClearHost(const Config& config);

/// `sf-node clear-host --all`: undoes `setup` and `join`, so that either can be run again. Images
/// and uploads in STORAGE_PATH are kept. kConflict while instances are here, or if this host has
/// the database of the cluster and its name is not typed. Without --force, also if the cluster
/// would lose the last copy of a file.
Result<void> LeaveCluster(const Invocation& invocation);

}  // namespace sf
