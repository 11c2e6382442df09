// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/control/instances/instance_create.h"
#include "node/model/snapshot.h"
#include "node/types/kept_disks.h"
#include "node/types/restore.h"

// These instances start from a named snapshot or from kept disks, and replace no other. They
// inherit no lease, no deadline and no group.
namespace sf::control {

/// Creates the same guest again. The data matters most, so an address, a port, a device or a node
/// that it cannot get back is only a warning. Reason::kMustReplace if the instance exists.
Result<Instance> RestoreDeletedInstance(Context& context, const Request& request,
                                        const NamedSnapshot& snapshot,
                                        const SnapshotRestore& asked);
/// Does the same with the kept disks of `then`.
Result<Instance> RestoreDeletedInstance(Context& context, const Request& request,
                                        const Instance& then, const KeptDisksRestore& asked);

/// Creates a new guest with the disks of `snapshot`.
Result<PlacedInstance> CloneSnapshot(Context& context, const Request& request,
                                     const NamedSnapshot& snapshot, const SnapshotClone& asked,
                                     const Repeatable& repeatable = {});
/// Creates a new guest with a copy of `kept`, on their node.
Result<PlacedInstance> CloneKeptDisks(Context& context, const Request& request,
                                      const KeptDisks& kept, const SnapshotClone& asked,
                                      const Repeatable& repeatable = {});

}  // namespace sf::control
