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

/// Returns kConflict, with the steps of a stopped upgrade, if a daemon other than `self` runs a
/// release before the previous one. Works with every schema, and with an empty database.
Result<void> CheckNoOutdatedNodeRuns(Database& database, const NodeId& self);

/// Keeps the releases before the previous one from starting, because no call of CheckAllUpgraded()
/// guards what they would misread. Needs today's schema.
Result<void> ExcludeOutdatedReleases(Database& database);

}  // namespace sf::store
