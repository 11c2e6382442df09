// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/control/instances/not_restored.h"
#include "node/model/instance.h"
#include "node/model/placement.h"

namespace sf::control {

/// Records `wanted` as the return of the deleted instance `then`. It gets the schedule and the
/// ports that its lineage had last, and those addresses that are still free. Warns of the others.
/// Call it within Together(), after LineageStore::Lock().
Result<Instance> RecordWithFormerAddresses(Context& context, Instance wanted, const Instance& then,
                                           const Placement& placement, Warnings& warnings);

/// Gives the command for each port and floating address that `then` had, and `now` lacks.
void WarnOfClosedWaysIn(const Instance& then, const Instance& now, Warnings& warnings);

}  // namespace sf::control
