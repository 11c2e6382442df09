// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/control/context.h"
#include "node/types/node_removal.h"

// These functions get the instances off a node: one that runs, or one that is lost. Each instance
// is a transaction of its own, so a refusal concerns only that one. For a dry run, the caller rolls
// them back.
namespace sf::control {

/// Drains `node`, and requests a move for each of its instances that can move.
Result<std::vector<MoveView>> EvacuateNode(Context& context, const NodeId& node);

/// Restores the instances that were lost with `node` on other nodes. The caller knows that its
/// machine is off. With `rebuild`, those that cannot be restored get fresh disks.
Result<std::vector<RecoveryView>> RecoverNode(Context& context, const NodeId& node, bool rebuild,
                                              std::vector<std::string>& warnings);

}  // namespace sf::control
