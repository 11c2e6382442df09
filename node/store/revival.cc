// SPDX-License-Identifier: Apache-2.0
#include "node/store/revival.h"

#include <cstdint>
#include <limits>
#include <string>

#include "node/store/instances/instance_states.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

constexpr const char* kForgetStatements[] = {
    "DELETE FROM join_tokens", "DELETE FROM ports", "DELETE FROM blob_locations",
    "UPDATE blobs SET inspect_node = ''",
    "UPDATE nodes SET state = 'stopped', heartbeat = 0 WHERE state <> 'deleted'"};

Result<void> ForgetSettings(Session& session) {
  return DeleteSettingsIf(session, [](const Setting& setting, const std::string& /*value*/) {
    return setting.in_recovery == InRecovery::kDropped;
  });
}

/// Leaves the instance without a node, so that it is not deleted with that.
Result<void> LoseDisks(Store& store, const InstanceId& id, const std::string& node,
                       bool has_deadline) {
  const std::string message =
      fmt::format("{}{}: rebuild it, from a snapshot if it has one{}", kDisksLostWithNode, node,
                  has_deadline ? ", and check its deadline" : "");
  return store.database.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(ChangeState(session, id, Transition::kLoseDisks, message));
    return store.events.Add(session, {Action::kInstanceFailed, id, {{"error", message}}});
  });
}

/// An owner may have lifted a deadline after the backup, and needs time to do that again.
Result<void> PostponeDeadlines(Store& store) {
  constexpr std::int64_t kGraceS = 86400;
  const auto due =
      TRY(store.database.Query("SELECT uuid FROM instances WHERE state = 'error' AND delete_at > 0"
                               " AND delete_at < UNIX_TIMESTAMP(NOW(6)) + ?",
                               kGraceS));
  for (const Row& row : due) TRY(store.instances.DeleteAfter(InstanceId(row.Text(0)), kGraceS));
  TRY(store.database.Execute(
      "UPDATE lab_deadlines SET delete_at = GREATEST(delete_at, UNIX_TIMESTAMP(NOW(6)) + ?)",
      kGraceS));
  return {};
}

/// A backup has no file for these, so they would count as lost.
Result<void> ReapUnusedBlobs(Store& store) {
  constexpr int kLongestChain = 4;  // A thin snapshot has up to three bases.
  for (int round = 0; round < kLongestChain; ++round)
    TRY(store.artifacts.Reap(/*age_s=*/0, std::numeric_limits<int>::max()));
  return {};
}

}  // namespace

Result<bool> HasTables(Database& database) {
  const auto tables = TRY(
      database.Query("SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE()"));
  return !tables.empty();
}

Result<std::size_t> ForgetMachines(Store& store) {
  Database& database = store.database;
  TRY(database.Transaction<void>(ForgetSettings));
  TRY(store.cluster.Set(kHeldAddresses, kAllAddresses));
  for (const char* const statement : kForgetStatements) TRY(database.Execute(statement));
  for (const Row& row : TRY(database.Query("SELECT DISTINCT instance_uuid FROM snapshots")))
    TRY(store.snapshots.Fail(InstanceId(row.Text(0)), "its node was lost"));
  const auto kept =
      TRY(database.Query("SELECT uuid, node, delete_at FROM instances WHERE group_uuid = ''"
                         " AND state NOT IN ('delete-wait', 'deleted')"));
  for (const Row& row : kept)
    TRY(LoseDisks(store, InstanceId(row.Text(0)), row.Text(1), row.Real(2) > 0));
  for (const NodeRecord& node : TRY(store.nodes.List())) TRY(store.nodes.Delete(node.name));
  TRY(database.Execute("UPDATE instances SET node = ? WHERE node = ''", store.self));
  TRY(PostponeDeadlines(store));
  TRY(ReapUnusedBlobs(store));
  return kept.size();
}

}  // namespace sf::store
