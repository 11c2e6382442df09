// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <vector>

#include "node/base/netblock.h"
#include "node/cluster/cluster_view.h"
#include "node/model/node_record.h"

namespace sf::reconcile {

/// The destinations of frames for a whole mesh: every other node, except those that are dead
/// according to both gossip and their heartbeats in the database, and those that have left and have
/// no instances. So a node that is cut off only from gossip loses no traffic, the guests of a
/// stopped node stay reachable, and a restarted node has its peers before it hears from them.
///
/// `rows` is null while the database is away. Then gossip alone decides which nodes are dead, nodes
/// that have left stay, and so do nodes unknown to gossip that are already `present`.
std::set<IpAddress> ChoosePeers(const ClusterView& view, const std::vector<NodeRecord>* rows,
                                const std::set<IpAddress>& present);

/// Whether a node that is dead according to gossip is among those `present`.
bool HasGonePeer(const ClusterView& view, const std::set<IpAddress>& present);

}  // namespace sf::reconcile
