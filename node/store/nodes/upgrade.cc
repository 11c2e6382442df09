// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/upgrade.h"

#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "node/base/release.h"
#include "node/store/nodes/node_store.h"
#include "node/store/schema.h"
#include "node/store/sql/connection.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

/// Returns the names of the running nodes, each with its release.
Result<std::vector<Row>> SelectRunningNodes(Session& session) {
  auto rows = session.Query(
      "SELECT name, software FROM nodes WHERE state NOT IN ('stopped', 'deleted')"
      " AND ABS(UNIX_TIMESTAMP(NOW(6)) - heartbeat) <= ? ORDER BY name",
      kNodeLivesFor);
  if (!rows && Session::Connection::Of(session).last_failure == Failure::kNoTable)
    return std::vector<Row>();
  return rows;
}

Result<void> ExcludeLimitsBelow(Session& session, int limit) {
  TRY(session.Execute("INSERT IGNORE INTO schema_version VALUES (?, UNIX_TIMESTAMP(NOW(6)))",
                      limit));
  return {};
}

}  // namespace

Result<void> CheckAllUpgraded(Session& session) {
  std::vector<std::string> names;
  for (const Row& row : TRY(session.Query(
           "SELECT name FROM nodes WHERE state <> 'deleted' AND knows_schema < ? ORDER BY name",
           NewestStep())))
    names.push_back(row.Text(0));
  if (names.empty()) return ExcludeLimitsBelow(session, kVersionLimit);
  return Because(Reason::kUpgradeNeeded,
                 Fail(Code::kConflict,
                      "this change must wait for the upgrade of these nodes: {}. Upgrade them, or "
                      "delete them if they no longer exist",
                      fmt::to_string(fmt::join(names, ", "))));
}

Result<void> CheckNoOutdatedNodeRuns(Database& database, const NodeId& self) {
  std::vector<std::string> outdated;
  for (const Row& node : TRY(database.OnOneConnection<std::vector<Row>>(SelectRunningNodes))) {
    if (node.Text(0) != self.value && IsOlderRelease(node.Text(1), kPreviousVersion))
      outdated.push_back(fmt::format("{} ({})", node.Text(0), node.Text(1)));
  }
  if (outdated.empty()) return {};
  return Fail(Code::kConflict,
              "release {} cannot run beside nodes older than {}: {}. Stop sf-node on all nodes, "
              "install the new package on each, and then start them. Guests keep running; see "
              "docs/upgrades.md#from-older-releases",
              ThisVersion(), kPreviousVersion, fmt::to_string(fmt::join(outdated, ", ")));
}

Result<void> ExcludeOutdatedReleases(Database& database) {
  return database.Transaction<void>(
      [](Session& session) { return ExcludeLimitsBelow(session, kVersionLimit - 1); });
}

}  // namespace sf::store
