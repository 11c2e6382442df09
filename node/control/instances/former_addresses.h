// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/control/instances/not_restored.h"
#include "node/model/instance.h"
#include "node/model/placement.h"

namespace sf::control {

/// Records `wanted` with those addresses and ports of the deleted instance `then` that are still
/// free, and warns of the others. Call it within Together().
Result<Instance> RecordWithFormerAddresses(Context& context, const Instance& wanted,
                                           const Instance& then, const Placement& placement,
                                           Warnings& warnings);

}  // namespace sf::control
