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

struct OutdatedNode {
  std::string name;
  std::string release;
  bool is_running = false;
};

Result<std::vector<OutdatedNode>> SelectOutdatedNodes(Session& session) {
  std::vector<OutdatedNode> nodes;
  auto rows = session.Query(
      "SELECT name, software, state <> 'stopped' AND ABS(UNIX_TIMESTAMP(NOW(6)) - heartbeat) <= ?"
      " FROM nodes WHERE state <> 'deleted' ORDER BY name",
      kNodeLivesFor);
  if (!rows && Session::Connection::Of(session).last_failure == Failure::kNoTable) return nodes;
  for (const Row& row : TRY(std::move(rows))) {
    if (IsOlderRelease(row.Text(1), kPreviousVersion))
      nodes.push_back({row.Text(0), row.Text(1), row.Integer(2) != 0});
  }
  return nodes;
}

Result<void> ExcludeEarlierReleases(Session& session) {
  TRY(session.Execute("INSERT IGNORE INTO schema_version VALUES (?, UNIX_TIMESTAMP(NOW(6)))",
                      kVersionLimit));
  return {};
}

}  // namespace

Result<void> CheckAllUpgraded(Session& session) {
  std::vector<std::string> names;
  for (const Row& row : TRY(session.Query(
           "SELECT name FROM nodes WHERE state <> 'deleted' AND knows_schema < ? ORDER BY name",
           NewestStep())))
    names.push_back(row.Text(0));
  if (names.empty()) return ExcludeEarlierReleases(session);
  return Because(Reason::kUpgradeNeeded,
                 Fail(Code::kConflict,
                      "this change must wait for the upgrade of these nodes: {}. Upgrade them, or "
                      "delete them if they no longer exist",
                      fmt::to_string(fmt::join(names, ", "))));
}

Result<void> CheckNoOutdatedNodeRuns(Database& database, const NodeId& self) {
  std::vector<std::string> running;
  for (const OutdatedNode& node :
       TRY(database.OnOneConnection<std::vector<OutdatedNode>>(SelectOutdatedNodes))) {
    if (node.is_running && node.name != self.value)
      running.push_back(fmt::format("{} ({})", node.name, node.release));
  }
  if (running.empty()) return {};
  return Fail(Code::kConflict,
              "release {} cannot run beside nodes older than {}: {}. Stop sf-node on all nodes, "
              "install the new package on each, and then start them. Guests keep running; see "
              "docs/upgrades.md#from-older-releases",
              ThisVersion(), kPreviousVersion, fmt::to_string(fmt::join(running, ", ")));
}

Result<void> ExcludeOutdatedNodes(Database& database) {
  return database.Transaction<void>([](Session& session) -> Result<void> {
    return TRY(SelectOutdatedNodes(session)).empty() ? Result<void>()
                                                     : ExcludeEarlierReleases(session);
  });
}

}  // namespace sf::store
