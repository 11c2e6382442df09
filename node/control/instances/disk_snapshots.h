// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/control/context.h"
#include "node/model/snapshot.h"
#include "node/types/disk_snapshot.h"

namespace sf::control {

/// Asks the node of `instance` for unnamed copies of its disks.
Result<std::vector<Snapshot>> RequestDiskSnapshots(Context& context, const Request& request,
                                                   const Instance& instance,
                                                   const SnapshotRequest& wanted);

/// Returns the complete unnamed snapshots of `owner`, or of all, as if they were named. `named`
/// tells their places, and the instances that have no row any more.
Result<std::vector<NamedSnapshot>> UnnamedSnapshots(Context& context,
                                                    const std::optional<NamespaceId>& owner,
                                                    const std::vector<NamedSnapshot>& named);

}  // namespace sf::control
