// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/api/api.h"
#include "node/health/judge_cluster.h"

namespace sf::api {

/// Asks these nodes for their full reports, all at once. It waits less than a second, or
/// twice that for a node with a wrong clock.
health::Reports AskForHealth(Context& api, const std::vector<NodeRecord>& nodes);

/// Asks all nodes, and judges the cluster. It also works while the database is down.
health::ClusterHealth CheckCluster(Context& api);

}  // namespace sf::api
