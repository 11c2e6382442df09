// SPDX-License-Identifier: Apache-2.0
// The rules for a cluster whose nodes run different releases: see docs/upgrades.md.
#pragma once

#include "node/base/result.h"
#include "node/model/node_record.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Call this in each transaction that stores something that the previous release would misread.
/// Returns kConflict, with their names, while nodes know an older schema. Otherwise the commit
/// keeps all earlier releases from starting. The next release deletes these calls.
Result<void> CheckAllUpgraded(Session& session);

/// Returns kConflict, with the steps of a stopped upgrade, if a node has a release before the
/// previous one, while a daemon other than `self` runs any earlier release. Works with every
/// schema, and with an empty database.
Result<void> CheckNoOutdatedNodeRuns(Database& database, const NodeId& self);

/// Keeps all earlier releases from starting, if a node last ran one before the previous release. It
/// may be off during the upgrade, and would then ignore the cluster's rules. Needs today's schema.
Result<void> ExcludeOutdatedNodes(Database& database);

}  // namespace sf::store
