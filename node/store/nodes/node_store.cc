// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/node_store.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>

#include "node/store/images/blob_copy_store.h"
#include "node/store/instances/instance_states.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/kept_disks_store.h"
#include "node/store/nodes/cluster_store.h"
#include "node/store/nodes/node_subnets.h"
#include "node/store/nodes/role_store.h"
#include "node/store/row_lock.h"
#include "node/store/schema.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

using nlohmann::json;

/// Selects one node, or all if the name is empty.
std::string SelectNodes(bool with_use) {
  constexpr std::string_view kOverhead = "n.overhead_mb + i.memory_surcharge_mb";
  return fmt::format(
      "SELECT{}, {} FROM nodes n {}"
      " WHERE n.state <> 'deleted' AND (? = '' OR n.name = ?) GROUP BY n.name ORDER BY n.name",
      with_use ? RoomTaken(kOverhead) + "," + SumOfCpusAndMemory(kIsReleased, kOverhead) +
                     SumsOfReservations({"cpus", "memory_mb", "disk_gb"}, "r.node = n.name")
               : " 0, 0, 0, 0, 0, 0, 0, 0",
      ColumnsOf<NodeRecord>("n"),
      with_use ? fmt::format("LEFT JOIN instances i ON i.node = n.name AND {}", kTakesRoom) : "");
}

Result<NodeRecord> ToNode(const Row& row) {
  NodeRecord node = TRY(ReadRecord<NodeRecord>(row, 8));
  node.used = {row.Integer(0), row.Integer(1), row.Integer(2)};
  node.released = {row.Integer(3), row.Integer(4)};
  node.used += {row.Integer(5), row.Integer(6), row.Integer(7)};
  return node;
}

Result<std::vector<NodeRecord>> ListNodes(Database& database, bool with_use) {
  const auto rows = TRY(database.Query(SelectNodes(with_use), "", ""));
  std::vector<NodeRecord> nodes;
  nodes.reserve(rows.size());
  for (const Row& row : rows) nodes.push_back(TRY(ToNode(row)));
  return nodes;
}

Result<void> CheckNameIsFree(Session& session, const NodeRecord& node) {
  const auto rows = TRY(session.Query(
      "SELECT ip, gossip_port, UNIX_TIMESTAMP(NOW(6)) - heartbeat FROM nodes WHERE name = ?"
      " AND state IN ('created', 'stopping') AND NOT (ip = ? AND gossip_port = ?) FOR UPDATE",
      node.name, node.ip, node.gossip_port));
  if (rows.empty() || rows.front().Real(2) > kNodeLivesFor) return {};
  return Fail(Code::kConflict,
              "another node has the name {}: it is at {} and sent a heartbeat {:.0f} s ago. Set "
              "another NODE_NAME here, or stop that node",
              node.name, rows.front().Text(0), rows.front().Real(2));
}

Result<void> CheckStorage(auto& database, const std::string& storage_id) {
  // A directory that only 0.6.0 has registered has no row, and its id is its node's name.
  const auto deleted = TRY(
      database.Query("SELECT n.name FROM nodes n LEFT JOIN node_storage s ON s.id = ?"
                     " WHERE n.name = COALESCE(s.node, ?) AND (n.state = 'deleted' OR s.refused)",
                     storage_id, storage_id));
  if (deleted.empty()) return {};
  return Fail(Code::kForbidden,
              "this machine was node {}, which was deleted from the cluster. To add it again, run "
              "sudo sf-node join TOKEN; or run sudo sf-node clear-host, and start the daemon",
              deleted[0].Text(0));
}

/// Call before the row of the node is written, because that ends its state deleted.
Result<void> ClaimStorage(Session& session, const NodeId& node, const std::string& storage_id) {
  const auto before = TRY(session.Query("SELECT state FROM nodes WHERE name = ? FOR UPDATE", node));
  TRY(CheckStorage(session, storage_id));
  if (!before.empty() && before[0].Text(0) == "deleted") {
    TRY(session.Execute("INSERT IGNORE INTO node_storage (id, node) VALUES (?, ?)", node, node));
    TRY(session.Execute("UPDATE node_storage SET refused = TRUE WHERE node = ?", node));
  }
  if (storage_id.empty()) return {};
  TRY(
      session.Execute("INSERT INTO node_storage (id, node) VALUES (?, ?) ON DUPLICATE KEY UPDATE "
                      "node = VALUES(node)",
                      storage_id, node));
  return {};
}

/// Writes what may change while the node runs. Only Register() ends the NULL of public_subnets: see
/// KeepSubnetsReachable().
Result<void> Report(auto& database, const NodeRecord& node) {
  const auto changed = TRY(database.Execute(
      "UPDATE nodes SET heartbeat = UNIX_TIMESTAMP(NOW(6)), cpu_limit = ?, memory_limit_mb = ?,"
      " disk_limit_gb = ?, key_ring = ?, virt_type = ?, overhead_mb = ?, mtu = ?, mesh_key = ?, "
      "mesh_stage = ?,"
      " mesh_problem = LEFT(?, 1024), public_ip = ?, hardware = ?, undo_seconds = ?,"
      " public_url = ?, rotation = ?, public_ip6 = ?, addresses4 = ?, addresses6 = ?,"
      " public_subnets = IF(public_subnets IS NULL, NULL, ?), replica_has_space = ?,"
      " knows_schema = ?, knew_at = heartbeat WHERE name = ? AND state <> 'deleted'",
      node.limit.cpus, node.limit.memory_mb, node.limit.disk_gb, node.key_ring, node.virt_type,
      node.overhead_mb, node.mtu, node.mesh_key, node.mesh_stage, node.mesh_problem, node.public_ip,
      ToString(node.hardware), node.undo_s, node.public_url, node.rotation, node.public_ip6,
      fmt::to_string(fmt::join(node.addresses4, " ")),
      fmt::to_string(fmt::join(node.addresses6, " ")),
      fmt::to_string(fmt::join(node.public_subnets, " ")), node.replica_has_space, NewestStep(),
      node.name));
  if (changed == 0) return Fail(Code::kNotFound, "node {} not found", node.name);
  return {};
}

/// Returns the number of instances that were not in error yet.
Result<std::int64_t> LoseInstances(Session& session, EventStore& events, const NodeId& node,
                                   const std::string& message) {
  const auto instances =
      TRY(session.Query("SELECT uuid FROM instances WHERE node = ?"
                        " AND state IN ('initial', 'creating', 'created') FOR UPDATE",
                        node));
  for (const Row& row : instances) {
    TRY(ChangeState(session, InstanceId(row.Text(0)), Transition::kLose, message));
    TRY(events.Add(session,
                   {Action::kInstanceFailed, InstanceId(row.Text(0)), {{"error", message}}}));
  }
  return std::ssize(instances);
}

Result<void> StopWaitingFor(Session& session, const NodeId& node) {
  TRY(session.Execute(
      "UPDATE instances SET waits_for_node = '', version = version + 1 WHERE waits_for_node = ?",
      node));
  return {};
}

Result<void> DeleteNodeRows(Session& session, EventStore& events, const NodeId& node) {
  // Locked, so that meanwhile no instance is placed there and the node does not come back.
  const auto rows = TRY(
      session.Query("SELECT UNIX_TIMESTAMP(NOW(6)) - heartbeat, state = 'stopped', ip FROM nodes"
                    " WHERE name = ? AND state <> 'deleted' FOR UPDATE",
                    node));
  if (rows.empty()) return Fail(Code::kNotFound, "node {} not found", node);
  if (rows[0].Integer(1) == 0 && rows[0].Real(0) <= kNodeLivesFor) {
    return Fail(Code::kConflict,
                "node {} sent a heartbeat {:.0f} s ago; it can be deleted when it has stopped, "
                "or {:.0f} s after its last heartbeat",
                node, rows[0].Real(0), kNodeLivesFor);
  }
  for (const Row& row : TRY(session.Query(
           "SELECT uuid FROM instances WHERE node = ? AND state = 'delete-wait'", node))) {
    TRY(AddTombstone(session, row.Text(0)));
  }
  TRY(StopWaitingFor(session, node));
  const auto instances = TRY(session.Query(
      "SELECT uuid FROM instances WHERE node = ? AND state <> 'deleted' ORDER BY uuid FOR UPDATE",
      node));
  for (const Row& row : instances) {
    TRY(ChangeState(session, InstanceId(row.Text(0)), Transition::kBeginDeletion));
    TRY(EndInstance(session, events, InstanceId(row.Text(0)), Action::kInstanceDeleted,
                    {{"node", node.value}}));
  }
  TRY(WithdrawKeptDisks(session, events, {.node = node}, "their node was deleted"));
  TRY(
      session.Execute("UPDATE artifacts SET state = IF(last_index = 0, 'error', state),"
                      " error_message = ?, fetch_node = '', version = version + 1,"
                      " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE fetch_node = ? AND live = 1",
                      fmt::format("node {}, which was to fetch it, was deleted", node), node));
  for (const char* const table : {"uploads", "blob_locations", "blob_copies", "lost_disks"}) {
    TRY(session.Execute(fmt::format("DELETE FROM {} WHERE node = ?", table), node));
  }
  TRY(RemoveDatabaseHost(session, rows[0].Text(2)));
  TRY(RemoveFromList(session, kDatabaseClients, rows[0].Text(2)));
  // Another machine may take over the name, and with it the row.
  TRY(session.Execute(
      "REPLACE INTO cluster (name, value) VALUES ('node_deleted_at', UNIX_TIMESTAMP())"));
  TRY(session.Execute("UPDATE namespace_keys SET orphaned = TRUE WHERE made_on = ?", node));
  TRY(
      session.Execute("UPDATE nodes SET state = 'deleted', metadata = '{}', drained = FALSE,"
                      " version = version + 1 WHERE name = ?",
                      node));
  return events.Add(session, {Action::kNodeDeleted, node, {{"instances", instances.size()}}});
}

}  // namespace

Result<void> NodeStore::Register(const NodeRecord& node, const std::string& storage_id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(ClaimStorage(session, node.name, storage_id));
    TRY(CheckNameIsFree(session, node));
    TRY(KeepSubnetsReachable(session, events_, node));
    // Its join has admitted the address that it had then. Another machine may get that one.
    for (const Row& old :
         TRY(session.Query("SELECT ip FROM nodes WHERE name = ? AND ip <> ? AND state <> 'deleted'",
                           node.name, node.ip)))
      TRY(RemoveFromList(session, kDatabaseClients, old.Text(0)));
    TRY(session.Execute(
        "INSERT INTO nodes (name, ip, fqdn, zone, software, state, heartbeat, cpu_limit,"
        " memory_limit_mb, disk_limit_gb, gossip_port, pid) VALUES (?, ?, ?, ?, ?, 'created', 0, "
        "0, 0, 0, ?, ?)"
        " ON DUPLICATE KEY UPDATE ip = VALUES(ip), fqdn = VALUES(fqdn), zone = VALUES(zone),"
        " software = VALUES(software), state = 'created', gossip_port = VALUES(gossip_port), pid = "
        "VALUES(pid)",
        node.name, node.ip, node.fqdn, node.zone, node.release, node.gossip_port, ::getpid()));
    TRY(session.Execute("UPDATE nodes SET public_subnets = '' WHERE name = ?", node.name));
    TRY(Report(session, node));
    return events_.Add(
        session, {Action::kNodeStarted, node.name, {{"release", node.release}, {"ip", node.ip}}});
  });
}

Result<void> NodeStore::CheckNotDeleted(const std::string& storage_id) const {
  return CheckStorage(database_, storage_id);
}

Result<void> NodeStore::Heartbeat(const NodeRecord& node) { return Report(database_, node); }

Result<void> NodeStore::Beat(const NodeId& node) {
  TRY(
      database_.Execute("UPDATE nodes SET heartbeat = UNIX_TIMESTAMP(NOW(6)), knew_at = heartbeat"
                        " WHERE name = ?",
                        node));
  return {};
}

Result<void> NodeStore::SetState(const NodeId& node, std::string_view state) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute("UPDATE nodes SET state = ? WHERE name = ? AND state <> 'deleted'", state,
                        node));
    return events_.Add(session,
                       {state == "stopping" ? Action::kNodeStopping : Action::kNodeStopped, node});
  });
}

Result<void> NodeStore::SetDrained(const NodeId& node, bool drained) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto before = TRY(session.Query(
        "SELECT drained FROM nodes WHERE name = ? AND state <> 'deleted' FOR UPDATE", node));
    if (before.empty()) return Fail(Code::kNotFound, "node {} not found", node);
    if ((before.front().Integer(0) != 0) == drained) return {};
    TRY(session.Execute("UPDATE nodes SET drained = ? WHERE name = ?", drained ? 1 : 0, node));
    if (drained) TRY(AskToVerifyFilesOf(session, node, /*recent=*/{}));
    return events_.Add(session, {drained ? Action::kNodeDrained : Action::kNodeUndrained, node});
  });
}

Result<std::vector<NodeRecord>> NodeStore::List() const {
  return ListNodes(database_, /*with_use=*/true);
}

Result<std::vector<NodeRecord>> NodeStore::ListWithoutUse() const {
  return ListNodes(database_, /*with_use=*/false);
}

Result<std::vector<NodeId>> NodeStore::ListDeleted() const {
  std::vector<NodeId> names;
  for (const Row& row : TRY(database_.Query("SELECT name FROM nodes WHERE state = 'deleted'")))
    names.emplace_back(row.Text(0));
  return names;
}

// Releases up to 0.8.0 have not recorded the time, but the deletion followed the last heartbeat.
Result<std::int64_t> NodeStore::LastDeletionTime() const {
  const auto rows =
      TRY(database_.Query("SELECT (SELECT value FROM cluster WHERE name = 'node_deleted_at'),"
                          " (SELECT MAX(heartbeat) FROM nodes WHERE state = 'deleted')"));
  return std::max(rows.at(0).Integer(0), static_cast<std::int64_t>(rows[0].Real(1)));
}

Result<NodeRecord> NodeStore::Find(const NodeId& node) const {
  const auto rows = TRY(database_.Query(SelectNodes(/*with_use=*/true), node, node));
  if (rows.empty() || node.empty()) return Fail(Code::kNotFound, "node {} not found", node);
  return ToNode(rows.front());
}

// The rows of the role and of the node stay locked until the end, so neither a new holder nor a
// heartbeat can come in between.
Result<std::int64_t> NodeStore::DeclareLost(const NodeId& node, double silence_s,
                                            const NodeId& holder, std::uint64_t term) {
  return database_.Transaction<std::int64_t>([&](Session& session) -> Result<std::int64_t> {
    const auto lost =
        TRY(session.Query("SELECT UNIX_TIMESTAMP(NOW(6)) - n.heartbeat FROM roles r JOIN nodes n"
                          " WHERE r.role = ? AND r.holder = ? AND r.term = ? AND n.name = ?"
                          " AND n.state IN ('created', 'stopping')"
                          " AND n.heartbeat < UNIX_TIMESTAMP(NOW(6)) - ? FOR UPDATE",
                          RoleStore::kRole, holder, term, node, silence_s));
    if (lost.empty()) {
      return Fail(Code::kConflict, "node {} is not lost, or not for {} to say in term {}", node,
                  holder, term);
    }
    TRY(LockRow(session, kNodeRows, node));
    const std::string message =
        fmt::format("node {} lost: it has been silent for {:.0f} s", node, lost[0].Real(0));
    const std::int64_t count = TRY(LoseInstances(session, events_, node, message));
    // Another member takes their place, which need not wait for the node.
    const auto leaving = TRY(session.Query(
        "SELECT uuid FROM instances WHERE node = ? AND state = 'delete-wait' AND group_uuid <> ''"
        " FOR UPDATE",
        node));
    for (const Row& row : leaving) {
      TRY(EndInstance(session, events_, InstanceId(row.Text(0)), Action::kInstanceDeleted,
                      {{"reason", message}}));
      TRY(AddTombstone(session, row.Text(0)));
    }
    if (count > 0)
      TRY(events_.Add(session,
                      {Action::kNodeLost, node, {{"reason", message}, {"instances", count}}}));
    return count;
  });
}

Result<void> NodeStore::RecordMachineOff(const NodeId& node) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockRow(session, kNodeRows, node));
    const auto alive = TRY(session.Query(
        "SELECT UNIX_TIMESTAMP(NOW(6)) - heartbeat FROM nodes WHERE name = ?"
        " AND state IN ('created', 'stopping') AND heartbeat > UNIX_TIMESTAMP(NOW(6)) - ?"
        " AND NOT EXISTS (SELECT 1 FROM instances WHERE node = ? AND lost_from <> '')",
        node, kMaxNodeSilence, node));
    if (!alive.empty()) {
      return Fail(Code::kNotReady,
                  "node {} sent a heartbeat {:.0f} s ago; it can be recovered after {:.0f} s", node,
                  alive[0].Real(0), kMaxNodeSilence);
    }
    TRY(LoseInstances(session, events_, node,
                      fmt::format("node {} lost: its machine is off", node)));
    return StopWaitingFor(session, node);
  });
}

Result<void> NodeStore::RecordStop(const NodeId& node, double silence_s) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed =
        TRY(session.Execute("UPDATE nodes SET state = 'stopped' WHERE name = ?"
                            " AND state IN ('created', 'stopping')"
                            " AND heartbeat < UNIX_TIMESTAMP(NOW(6)) - ?",
                            node, silence_s));
    return changed == 0 ? Result<void>() : events_.Add(session, {Action::kNodeStopped, node});
  });
}

Result<void> NodeStore::TakeBack(const InstanceId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    if (!TRY(ChangeState(session, id, Transition::kTakeBack))) {
      return Fail(Code::kConflict, "instance {} is not lost", id);
    }
    return events_.Add(session, {Action::kInstanceRecovered, id});
  });
}

Result<void> NodeStore::Delete(const NodeId& node) {
  return database_.Transaction<void>(
      [&](Session& session) -> Result<void> { return DeleteNodeRows(session, events_, node); });
}

Result<void> NodeStore::Retire(const NodeId& node, std::chrono::seconds lost_grace) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    // All nodes are locked, so that two that leave at once do not count on each other's files.
    const auto rows = TRY(session.Query(
        "SELECT name, state <> 'stopped' AND heartbeat < UNIX_TIMESTAMP(NOW(6)) - ? FROM nodes"
        " ORDER BY name FOR UPDATE",
        static_cast<double>(lost_grace.count())));
    for (const Row& row : rows) TRY(LockRow(session, kNodeRows, row.Text(0)));
    const bool is_lost = std::ranges::any_of(
        rows, [&](const Row& row) { return row.Text(0) == node.value && row.Integer(1) != 0; });
    if (!is_lost) TRY(CheckHasNoLastCopy(session, node));
    return DeleteNodeRows(session, events_, node);
  });
}

}  // namespace sf::store
