// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/control/instances/not_restored.h"
#include "node/model/instance.h"
#include "node/model/placement.h"
#include "node/model/snapshot.h"

namespace sf::control {

/// Records `wanted` with those addresses and ports of the deleted instance of `snapshot` that are
/// still free, and warns of the others. Unless the snapshot knows what was open last, all stays
/// closed. Call it within Together().
Result<Instance> RecordWithFormerAddresses(Context& context, const Instance& wanted,
                                           const NamedSnapshot& snapshot,
                                           const Placement& placement, Warnings& warnings);

/// Gives the command for each port and floating address that `then` had, and `now` lacks.
void WarnOfClosedWaysIn(const Instance& then, const Instance& now, Warnings& warnings);

}  // namespace sf::control
