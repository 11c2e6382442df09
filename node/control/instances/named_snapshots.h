// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/snapshot.h"
#include "node/types/restore.h"

namespace sf::control {

/// Returns why `snapshot` cannot be restored now: it has failed, or no running node has one of its
/// files. The text is empty if it can, or is still being taken.
std::string WhyNotRestorable(const Context& context, const NamedSnapshot& snapshot);

/// Returns the parts that a snapshot of `instance` would have now. kConflict if it has no disk.
Result<std::vector<std::string>> DevicesOfSnapshot(const Instance& instance);

Result<void> RequestNamedSnapshot(Context& context, const Instance& instance,
                                  const std::string& name, Series series);

/// Asks the node of `instance` for a snapshot of all disks. Call it on that node: if the node is
/// away, the call must fail, because a snapshot that is taken later would be too late.
Result<NamedSnapshotView> TakeNamedSnapshot(Context& context, const Instance& instance,
                                            const NamedSnapshotCreate& asked);

/// Returns those of `instance` through all its rebuilds, the oldest first.
Result<std::vector<NamedSnapshotView>> ListNamedSnapshots(Context& context,
                                                          const Instance& instance);

/// Returns those of `owners`, the oldest first. An unset owner means all. The query's `instance` is
/// a UUID or a name. The name of a living instance hides deleted ones. kInvalid lists the UUIDs if
/// it still has several meanings.
Result<std::vector<NamedSnapshotView>> SearchNamedSnapshots(
    Context& context, const Caller& caller, const std::vector<std::optional<NamespaceId>>& owners,
    const NamedSnapshotQuery& query);

/// Finds a snapshot by the UUID of its artifact. It has the secrets of its instance, so neither
/// trust nor sharing gives access.
Result<NamedSnapshot> FindOwnSnapshot(Context& context, const Caller& caller,
                                      const std::string& uuid);

/// Returns the instance that has the lineage of `then` now, also while it is being deleted.
Result<std::optional<Instance>> FindCurrentInstance(Context& context, const Instance& then);

void WarnIfNotFlushed(const Request& request, const NamedSnapshot& snapshot);

/// Warns if a new instance takes only the first of several disks of a named snapshot.
Result<void> WarnOfMissingDisks(Context& context, const Request& request, const InstanceSpec& spec);

/// kNotFound has the field `snapshot`, and names the snapshots that there are.
Result<NamedSnapshot> FindNamedSnapshot(Context& context, const Instance& instance,
                                        const std::string& name);

/// Points to the restore if `image` is a named snapshot of `instance`, because an image is one
/// disk.
Result<void> WarnIfNamedSnapshot(Context& context, const Request& request, const Instance& instance,
                                 const std::string& image);

/// Instances that were restored from it keep their disks.
Result<SnapshotDeletionView> DeleteNamedSnapshot(Context& context, const NamedSnapshot& snapshot);

}  // namespace sf::control
