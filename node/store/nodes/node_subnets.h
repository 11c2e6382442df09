// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/model/node_record.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Up to release 0.7.0, "internet" included the nodes' public IPv4 subnets. When `node` first
/// starts with a later release, this adds its subnets to each list with "internet" in the
/// namespaces from before the upgrade, so that they keep what they had. Call it before the node's
/// row is written.
Result<void> KeepSubnetsReachable(Session& session, EventStore& events, const NodeRecord& node);

}  // namespace sf::store
