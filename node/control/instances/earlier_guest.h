// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/control/instances/new_instance.h"
#include "node/model/snapshot.h"
#include "node/types/kept_disks.h"
#include "node/types/restore.h"

// Restores, clones and undos describe their instance with these functions.
namespace sf::control {

/// Returns the spec of `then`, with the name of `now` and all that can change in place.
WantedInstance AsEarlierGuest(const Context& context, const Instance& now, const Instance& then);

/// Gives `wanted` the CPUs, the memory and the node that `overrides` names.
void ApplyOverrides(const RestoreOverrides& overrides, WantedInstance& wanted);
/// Gives `wanted` the CPUs, the memory and the power state that `asked` names.
void ApplyOverrides(const KeptDisksRestore& asked, WantedInstance& wanted);

/// Finds the files of `snapshot`, and fits `wanted` to them and to `overrides`. Only the same guest
/// gets the TPM.
Result<FromSnapshot> UseSnapshot(Context& context, const Request& request,
                                 const NamedSnapshot& snapshot, const Identity& identity,
                                 const RestoreOverrides& overrides, WantedInstance& wanted);

}  // namespace sf::control
