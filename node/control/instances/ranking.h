// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "node/control/context.h"
#include "node/control/instances/not_restored.h"
#include "node/model/instance.h"
#include "node/model/placement.h"

// These functions give the scheduler the present state of the cluster.
namespace sf::control {

/// Chooses the nodes for `wanted`, as if `leaving` were gone.
Result<Placement> Rank(Context& context, const Instance& wanted, const Instance* leaving = nullptr);

/// Like Rank(), but no client is told to wait for a node if its quota would then refuse the
/// request.
Result<Placement> RankNew(Context& context, const Instance& wanted);

/// Keeps each former requirement that a node can still meet: devices, `former_node` and affinity.
/// Removes the others from `wanted`, with a warning.
Result<Placement> RankWithWhatFits(Context& context, Instance& wanted,
                                   const std::optional<NodeId>& former_node, Warnings& warnings);

/// Warns if the guest has more CPUs than its node. If it has no node yet, the largest one counts.
void WarnOfFewCpus(const Context& context, const Instance& instance, Warnings& warnings);

}  // namespace sf::control
