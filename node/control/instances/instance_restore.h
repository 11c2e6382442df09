// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/control/instances/instance_change.h"
#include "node/control/instances/kept_disks.h"
#include "node/model/snapshot.h"
#include "node/types/restore.h"

namespace sf::control {

// These functions replace an instance by an earlier state of its guest, with the settings of that
// time. All that can change in place stays as it is now: metadata, ports, lease and deadline. For a
// dry run, the caller rolls them back.

/// Returns to a named snapshot. CPUs, memory, PCI devices, interfaces and the node stay, unless
/// `asked` names others.
Result<RebuiltInstance> RestoreInstance(Context& context, const Request& request,
                                        const Instance& instance, const InstanceRestore& asked,
                                        bool stopped = false);

/// Does the same for the instance of `snapshot`, or creates that again if it was deleted.
Result<RebuiltInstance> RestoreSnapshot(Context& context, const Request& request,
                                        const NamedSnapshot& snapshot,
                                        const SnapshotRestore& asked);

/// Gives kept disks to the instance that has taken their place, or creates theirs again if it was
/// deleted. It runs on the node that has them.
Result<RebuiltInstance> RestoreKeptDisks(Context& context, const Request& request,
                                         const FoundDisks& found, const KeptDisksRestore& asked);

/// Restores the newest kept disks of `instance`, which may be deleted.
Result<RebuiltInstance> UndoLastChange(Context& context, const Request& request,
                                       const Instance& instance);

}  // namespace sf::control
