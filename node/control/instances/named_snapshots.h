// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/snapshot.h"
#include "node/types/restore.h"

namespace sf::control {

/// Asks the node of `instance` for a snapshot of all disks. Call it on that node: if the node is
/// away, the call must fail, because a snapshot that is taken later would be too late.
Result<NamedSnapshotView> TakeNamedSnapshot(Context& context, const Request& request,
                                            const Instance& instance,
                                            const NamedSnapshotCreate& asked);

/// Returns those of `instance` through all its rebuilds, the oldest first.
Result<std::vector<NamedSnapshotView>> ListNamedSnapshots(Context& context,
                                                          const Instance& instance);

/// kNotFound has the field `snapshot`, and names the snapshots that there are.
Result<NamedSnapshot> FindNamedSnapshot(Context& context, const Instance& instance,
                                        const std::string& name);

/// Points to the restore if `image` is a named snapshot of `instance`, because an image is one
/// disk.
Result<void> WarnIfNamedSnapshot(Context& context, const Request& request, const Instance& instance,
                                 const std::string& image);

/// Instances that were restored from it keep their disks.
Result<void> DeleteNamedSnapshot(Context& context, const Instance& instance,
                                 const std::string& name);

}  // namespace sf::control
