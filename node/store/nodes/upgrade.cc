// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/upgrade.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <vector>

#include "node/base/release.h"
#include "node/store/nodes/node_store.h"
#include "node/store/schema.h"
#include "node/store/sql/connection.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

struct EarlierNode {
  std::string name;
  std::string release;
  bool is_running = false;

  bool IsOutdated() const { return IsOlderRelease(release, kPreviousVersion); }
};

Result<std::vector<EarlierNode>> SelectEarlierNodes(Session& session) {
  std::vector<EarlierNode> nodes;
  const auto rows = session.Query(
      "SELECT name, software, state <> 'stopped' AND ABS(UNIX_TIMESTAMP(NOW(6)) - heartbeat) <= ?"
      " FROM nodes WHERE state <> 'deleted' ORDER BY name",
      kNodeLivesFor);
  if (!rows && Session::Connection::Of(session).last_failure == Failure::kNoTable) return nodes;
  if (!rows) return std::unexpected(rows.error());
  for (const Row& row : *rows) {
    if (IsOlderRelease(row.Text(1), ThisVersion()))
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
  const auto nodes = TRY(database.OnOneConnection<std::vector<EarlierNode>>(SelectEarlierNodes));
  // An outdated node that is off counts, too: its exclusion would also exclude the running ones.
  const bool is_rolling = std::ranges::any_of(
      nodes, [&](const EarlierNode& node) { return node.is_running && node.name != self.value; });
  std::vector<std::string> outdated;
  for (const EarlierNode& node : nodes) {
    if (node.IsOutdated()) outdated.push_back(fmt::format("{} ({})", node.name, node.release));
  }
  if (!is_rolling || outdated.empty()) return {};
  return Fail(Code::kConflict,
              "release {} cannot run beside nodes older than {}: {}. Stop sf-node on all nodes, "
              "install the new package on each, and then start them. Guests keep running; see "
              "docs/upgrades.md#from-older-releases",
              ThisVersion(), kPreviousVersion, fmt::to_string(fmt::join(outdated, ", ")));
}

Result<void> ExcludeOutdatedNodes(Database& database) {
  return database.Transaction<void>([](Session& session) -> Result<void> {
    const auto nodes = TRY(SelectEarlierNodes(session));
    if (std::ranges::none_of(nodes, &EarlierNode::IsOutdated)) return {};
    return ExcludeEarlierReleases(session);
  });
}

}  // namespace sf::store
