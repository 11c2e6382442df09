// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/instance_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <tuple>
#include <utility>

#include "node/base/request_scope.h"
#include "node/store/event_store.h"
#include "node/store/images/snapshot_series.h"
#include "node/store/instances/agent_operation_store.h"
#include "node/store/instances/device_claims.h"
#include "node/store/instances/instance_states.h"
#include "node/store/instances/kept_disks_store.h"
#include "node/store/instances/lab_deadlines.h"
#include "node/store/instances/lineage_store.h"
#include "node/store/instances/restart_store.h"
#include "node/store/instances/stop_times.h"
#include "node/store/metadata.h"
#include "node/store/networks/interface_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"
#include "node/types/codec.h"
#include "node/types/tags.h"

namespace sf::store {
namespace {

using nlohmann::json;

/// SQL for instances, their disks and their interfaces. A row begins with its kind, its instance
/// and its position there. The `?` of `where`, a condition on the instance `i`, occur three times.
std::string SelectWithParts(std::string_view where) {
  const auto nulls = [](std::size_t width) {
    std::string all;
    for (const auto widest = WidthOf<Instance>(); width < widest; ++width) all += ", NULL";
    return all;
  };
  return fmt::format(
      "SELECT 'instance', i.uuid, 0, {1} FROM instances i WHERE {0}"
      " UNION ALL SELECT 'disk', i.uuid, d.position, {2}{3} FROM instance_disks d"
      " JOIN instances i ON i.uuid = d.instance_uuid WHERE {0}"
      " UNION ALL SELECT 'interface', i.uuid, f.position, {4}{5} FROM interfaces f"
      " JOIN instances i ON i.uuid = f.instance_uuid WHERE {0}",
      where, ColumnsOf<Instance>("i"), ColumnsOf<InstanceDisk>("d"), nulls(WidthOf<InstanceDisk>()),
      ColumnsOf<Interface>("f"), nulls(WidthOf<Interface>()));
}

/// A condition on the instance `i`.
Where ToWhere(const InstanceFilter& filter) {
  Where where;
  where.And("i.namespace = ?", filter.name_space);
  where.And("i.name = ?", filter.name);
  where.And("i.uuid = ?", filter.uuid);
  where.And("i.node = ?", filter.node);
  where.And("i.group_uuid = ?", filter.group);
  where.And("i.lineage = ?", filter.lineage);
  where.And(
      "EXISTS (SELECT 1 FROM interfaces u WHERE u.instance_uuid = i.uuid AND u.live = 1"
      " AND u.network_uuid = ?)",
      filter.network);
  if (!filter.uuid && !filter.with_deleted) where.And("i.state <> 'deleted'");
  if (filter.only_failed) where.And("i.state = 'error'");
  where.AndIn("i.uuid", filter.among);
  return where;
}

}  // namespace

Result<std::vector<Neighbour>> InstanceStore::Tagged(const NamespaceId& name_space) const {
  const auto rows = TRY(database_.Query(
      "SELECT COALESCE(r.node, i.node), metadata, uuid FROM instances i"
      " LEFT JOIN reservations r ON r.instance_uuid = i.uuid WHERE i.namespace = ?"
      " AND state IN ('initial', 'creating', 'created') AND metadata LIKE '%\"tags\"%'",
      name_space));
  std::vector<Neighbour> neighbours;
  for (const Row& row : rows) {
    const json metadata = json::parse(row.Text(1), nullptr, /*allow_exceptions=*/false);
    neighbours.push_back({NodeId(row.Text(0)), TagsOf(metadata), InstanceId(row.Text(2))});
  }
  return neighbours;
}

std::string CurrentCreator() {
  const Actor& actor = ActorScope::Current();
  return actor.part.empty() ? actor.name_space + "/" + actor.key : actor.part;
}

Result<std::vector<Instance>> SelectInstances(Session& session, const InstanceFilter& filter) {
  const Where where = ToWhere(filter);
  std::vector<Parameter> values;
  for (int part = 0; part < 3; ++part) std::ranges::copy(where.values, std::back_inserter(values));
  const auto rows = TRY(session.QueryBound(SelectWithParts(where.sql), values));
  std::vector<Instance> instances;
  std::map<std::string_view, std::vector<std::pair<std::int64_t, InstanceDisk>>> disks;
  std::map<std::string, std::vector<Interface>> interfaces;
  for (const Row& row : rows) {
    const std::string& kind = row.Text(0);
    if (kind == "instance") {
      instances.push_back(TRY(ReadRecord<Instance>(row, 3)));
    } else if (kind == "disk") {
      disks[row.Text(1)].emplace_back(row.Integer(2), TRY(ReadRecord<InstanceDisk>(row, 3)));
    } else {
      interfaces[row.Text(1)].push_back(TRY(ReadRecord<Interface>(row, 3)));
    }
  }
  std::erase_if(instances, [&filter](const Instance& instance) {
    return filter.lineage && LineageOf(instance) != *filter.lineage;
  });
  for (Instance& instance : instances) {
    auto& its_disks = disks[instance.uuid.value];
    std::ranges::sort(its_disks, {}, [](const auto& disk) { return disk.first; });
    for (auto& [position, disk] : its_disks) instance.disks.push_back(std::move(disk));
    instance.interfaces = std::move(interfaces[instance.uuid.value]);
    std::ranges::sort(instance.interfaces, {}, &Interface::order);
  }
  std::ranges::sort(instances, {}, [](const Instance& instance) {
    return std::tie(instance.created_at, instance.uuid);
  });
  TRY(AddLabDeadlines(session, instances));
  return instances;
}

Result<std::vector<Instance>> InstanceStore::List(const InstanceFilter& filter) const {
  return database_.OnOneConnection<std::vector<Instance>>(
      [&](Session& session) { return SelectInstances(session, filter); });
}

Result<Instance> InstanceStore::Find(const InstanceId& id) const {
  auto found = TRY(List({.uuid = id}));
  if (found.empty()) return sf::Fail(Code::kNotFound, "instance {} not found", id);
  return std::move(found.front());
}

Result<void> InstanceStore::Claim(const InstanceId& id) {
  const bool changed = TRY(database_.OnOneConnection<bool>(
      [&](Session& session) { return ChangeState(session, id, Transition::kClaim); }));
  // Its owner has deleted it, or it has failed.
  if (!changed)
    return sf::Fail(Code::kConflict, "instance {} is no longer waiting to be built", id);
  return {};
}

Result<void> InstanceStore::Built(const Instance& instance,
                                  const std::vector<std::string>& sha256_of_disk,
                                  const NewEvent& event) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    // First, because this takes the locks that prevent the removal of the blobs.
    for (std::size_t i = 0; i < sha256_of_disk.size(); ++i) {
      if (sha256_of_disk[i].empty()) continue;
      TRY(
          session.Execute("UPDATE blobs b JOIN instance_disks d ON d.instance_uuid = ?"
                          " AND d.position = ? SET b.last_used = UNIX_TIMESTAMP(NOW(6)),"
                          " d.blob_uuid = b.uuid WHERE b.sha256 = ?",
                          instance.uuid, i, sha256_of_disk[i]));
    }
    if (!TRY(ChangeState(session, instance.uuid, Transition::kBuilt))) {
      return sf::Fail(Code::kConflict, "instance {} is no longer being created", instance.uuid);
    }
    if (instance.takes_kept_disks()) TRY(NoteDisksTaken(session, instance));
    if (instance.restart && instance.restart_is(RestartState::kStarting)) {
      TRY(WriteRestart(session, instance.uuid, std::nullopt));
      if (instance.restart->moves) TRY(NoteMoveCompleted(session, events_, instance));
    }
    // From now on, the node of its predecessor may delete the old disks.
    if (instance.spec.keeps_old_disks && !TRY(IsOnSilentNode(session, instance.spec.replaces)))
      TRY(AddTombstone(session, instance.spec.replaces.value));
    return events_.Add(session, event);
  });
}

Result<void> InstanceStore::Fail(const InstanceId& id, const std::string& cause,
                                 bool has_used_disks) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    std::string message = cause;
    for (const Instance& failed : TRY(SelectInstances(session, {.uuid = id}))) {
      if (IsEnding(failed.state)) return {};
      if (has_used_disks) TRY(NoteDisksTaken(session, failed));
      if (failed.restart_is(RestartState::kStarting)) TRY(WriteRestart(session, id, std::nullopt));
      if (!failed.spec.keeps_old_disks || failed.was_built()) continue;
      if (failed.restart) {
        TRY(KeepAfterFailure(session, failed));
        continue;
      }
      message += fmt::format("; the old disks {}", kGoToLostFound);
      if (TRY(KeepAfterFailure(session, failed)))
        message += "; an undo of the rebuild brings them back";
    }
    if (!TRY(ChangeState(session, id, Transition::kFail, Storable(message)))) return {};
    if (has_used_disks)
      TRY(session.Execute("UPDATE instances SET power_state = 'off' WHERE uuid = ?", id));
    return events_.Add(session, {Action::kInstanceFailed, id, {{"error", message}}});
  });
}

Result<void> InstanceStore::FailWaitingFor(const NodeId& node, const std::string& url,
                                           const std::string& message,
                                           const NamespaceScope& among) {
  for (const Instance& instance : TRY(List({.node = node}))) {
    if (IsUnderConstruction(instance.state) && among.Contains(instance.spec.name_space) &&
        std::ranges::contains(DisksToMake(instance), url, &InstanceDisk::url))
      TRY(Fail(instance.uuid, message));
  }
  return {};
}

Result<bool> BeginDeletion(Session& session, EventStore& events, const InstanceId& id,
                           Action action, nlohmann::json extra) {
  if (!TRY(ChangeState(session, id, Transition::kBeginDeletion, RequestScope::Id()))) return false;
  TRY(EndAgentOperations(session, id, "its instance was deleted"));
  TRY(events.Add(session, {action, id, std::move(extra)}));
  return true;
}

Result<void> InstanceStore::RequestDelete(const InstanceId& id, OldDisks disks) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockRow(session, kInstanceRows, id));
    const auto found = TRY(SelectInstances(session, {.uuid = id}));
    if (found.empty() || found[0].state == InstanceState::kDeleted)
      return sf::Fail(Code::kNotFound, "instance {} not found", id);
    if (TRY(BeginDeletion(session, events_, id, Action::kInstanceDeletionRequested))) {
      if (disks == OldDisks::kKeep) TRY(KeepDeleted(session, events_, found[0]));
      return {};
    }
    if (disks == OldDisks::kKeep) return {};
    return WithdrawKeptDisks(session, events_, {.uuid = id}, kErasedByOwner);
  });
}

Result<bool> InstanceStore::DeleteIfDue(const InstanceId& id, bool on_its_node) {
  return database_.Transaction<bool>([&](Session& session) -> Result<bool> {
    const auto due = TRY(session.Query(
        fmt::format("SELECT {}, group_uuid FROM instances WHERE uuid = ? AND delete_at > 0"
                    " AND delete_at <= UNIX_TIMESTAMP(NOW(6)) FOR UPDATE",
                    kDeadlineIsDistrusted),
        id));
    if (due.empty()) return false;
    const bool restored = due[0].Integer(0) != 0;
    if (restored ? !on_its_node : !due[0].Text(1).empty()) return false;
    const Instance expired = TRY(SelectInstances(session, {.uuid = id})).at(0);
    if (!TRY(BeginDeletion(session, events_, id, Action::kInstanceExpired))) return false;
    if (restored) {
      TRY(EndInstance(session, events_, id, Action::kInstanceAbandoned));
    } else if (const auto name = TRY(KeepDeleted(session, events_, expired))) {
      TRY(events_.Add(session,
                      {Action::kDisksKept, id, {{"name", *name}, {"node", expired.node.value}}}));
    }
    return true;
  });
}

Result<void> InstanceStore::Expire(const InstanceId& id) {
  const auto changed = TRY(
      database_.Execute("UPDATE instances SET delete_at = UNIX_TIMESTAMP(), version = version + 1"
                        " WHERE uuid = ? AND state NOT IN ('delete-wait', 'deleted')",
                        id));
  if (changed > 0) TRY(DeleteIfDue(id, /*on_its_node=*/false));
  return {};
}

Result<void> InstanceStore::DeleteAfter(const InstanceId& id, std::int64_t seconds) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        "UPDATE instances SET delete_at = IF(? = 0, 0, UNIX_TIMESTAMP(NOW(6)) + ?),"
        " version = version + 1 WHERE uuid = ? AND state NOT IN ('delete-wait', 'deleted')",
        seconds, seconds, id));
    if (changed == 0) return sf::Fail(Code::kNotReady, "instance {} is being deleted", id);
    return events_.Add(
        session, {seconds == 0 ? Action::kInstanceDeadlineRemoved : Action::kInstanceDeadlineSet,
                  id,
                  {{"seconds", seconds}}});
  });
}

Result<void> InstanceStore::Lock(const Instance& instance) {
  TRY(LockRow(database_, kInstanceRows, instance.uuid));
  const auto same = TRY(database_.Query("SELECT 1 FROM instances WHERE uuid = ? AND version = ?",
                                        instance.uuid, instance.version));
  if (!same.empty()) return {};
  return sf::Fail(Code::kNotReady, "instance {} was modified concurrently; try again",
                  instance.uuid);
}

// The stored description may have fields of a newer release, which must stay.
Result<void> InstanceStore::RecordRequest(const Instance& is, const WantedInstance& wanted) {
  const InstanceSpec& spec = wanted.spec;
  TRY(database_.Execute(
      fmt::format(
          "UPDATE instances i SET spec = JSON_SET(spec, '$.delete_after', CAST(? AS SIGNED),"
          " '$.placed_on', NULLIF(?, '')), lease = IF(?, GREATEST(lease, 1), 0),"
          " version = version + 1{} WHERE uuid = ?",
          is.leased == wanted.leased ? "" : ", " + StopTimeAssignments()),
      spec.lifetime_s.value_or(0), spec.placed_on.value_or(NodeId()), wanted.leased, is.uuid));
  if (spec.image_names.empty()) return {};  // The request names its images as before.
  TRY(database_.Execute(
      "UPDATE instances SET spec = JSON_SET(spec, '$.disks', JSON_EXTRACT(?, '$'),"
      " '$.image_names', JSON_EXTRACT(?, '$'), '$.spare_disk', CAST(? AS SIGNED)) WHERE uuid = ?",
      ToApi(spec.disks).dump(), ToApi(spec.image_names).dump(), spec.spare_disk_gb, is.uuid));
  return {};
}

Result<std::vector<DeviceHolder>> InstanceStore::DeviceHolders() const {
  return database_.OnOneConnection<std::vector<DeviceHolder>>(SelectDeviceHolders);
}

Result<void> InstanceStore::RecordPredecessorStopped(const InstanceId& id) {
  TRY(
      database_.Execute("UPDATE instances SET waits_for_node = '', version = version + 1"
                        " WHERE uuid = ? AND waits_for_node <> ''",
                        id));
  return {};
}

Result<void> InstanceStore::RenewLease(const InstanceId& id) {
  const auto changed =
      TRY(database_.Execute("UPDATE instances SET lease = lease + 1, changed_at = changed_at WHERE "
                            "uuid = ? AND lease > 0",
                            id));
  if (changed == 0)
    return sf::Fail(Code::kConflict, "instance {} has no lease, or was deleted", id);
  return {};
}

Result<std::map<InstanceId, std::int64_t>> InstanceStore::Leases() const {
  std::map<InstanceId, std::int64_t> leases;
  for (const Row& row : TRY(database_.Query("SELECT uuid, lease FROM instances WHERE lease > 0")))
    leases.emplace(InstanceId(row.Text(0)), row.Integer(1));
  return leases;
}

Result<bool> InstanceStore::EndLease(const InstanceId& id, std::int64_t lease) {
  return database_.Transaction<bool>([&](Session& session) -> Result<bool> {
    const auto due = TRY(session.Query(
        "SELECT 1 FROM instances WHERE uuid = ? AND lease = ? FOR UPDATE", id, lease));
    if (due.empty()) return false;
    return BeginDeletion(session, events_, id, Action::kInstanceLeaseExpired);
  });
}

Result<void> EndInstance(Session& session, EventStore& events, const InstanceId& id, Action action,
                         nlohmann::json extra) {
  if (!TRY(ChangeState(session, id, Transition::kEnd))) {
    return sf::Fail(Code::kConflict, "instance {} is not being deleted", id);
  }
  TRY(session.Execute("DELETE FROM ports WHERE instance_uuid = ?", id));
  for (const Instance& last : TRY(SelectInstances(session, {.uuid = id}))) {
    TRY(LeaveLineage(session, last));
    TRY(KeepLastOfSeries(session, last));
  }
  TRY(DeleteInterfaces(session, events, id));
  TRY(EndAgentOperations(session, id, "its instance was deleted"));
  return events.Add(session, {action, id, std::move(extra)});
}

Result<void> InstanceStore::Deleted(const InstanceId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(EndInstance(session, events_, id, Action::kInstanceDeleted));
    for (const Row& row : TRY(session.Query("SELECT uuid FROM interfaces WHERE instance_uuid = ? "
                                            "AND live IS NULL AND metadata <> '{}'",
                                            id)))
      TRY(DropLargeMetadata(session, kInterfaceMetadata, row.Text(0)));
    // An undo needs the metadata.
    if (!TRY(session.Query("SELECT 1 FROM kept_disks WHERE uuid = ?", id)).empty()) return {};
    return DropLargeMetadata(session, kInstanceMetadata, id.value);
  });
}

Result<void> InstanceStore::RecordObstacle(const InstanceId& id, const std::string& message,
                                           PowerState power) {
  const std::string text = Storable(message);
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        "UPDATE instances SET error_message = ?, power_state = ?, version = version + 1"
        " WHERE uuid = ? AND state = 'created' AND error_message = ''",
        text, ToString(power), id));
    if (changed == 0) return {};
    return events_.Add(session, {Action::kInstanceBlocked, id, {{"reason", text}}});
  });
}

Result<void> InstanceStore::ReplaceMessage(const Instance& instance, const std::string& message) {
  const std::string text = Storable(message);
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto changed = TRY(session.Execute(
        "UPDATE instances SET error_message = ?, version = version + 1"
        " WHERE uuid = ? AND state = ? AND error_message = ? AND error_message <> ?",
        text, instance.uuid, ToString(instance.state), instance.error_message, text));
    if (changed == 0 || text.empty()) return {};
    return events_.Add(session, {Action::kInstanceBlocked, instance.uuid, {{"reason", text}}});
  });
}

Result<void> InstanceStore::WantPause(const InstanceId& id) {
  TRY(database_.Execute(
      "UPDATE instances SET pause_wanted = TRUE, error_message = '', version = version + 1"
      " WHERE uuid = ? AND state = 'created'",
      id));
  return {};
}

Result<void> InstanceStore::RecordShutdownRequest(const InstanceId& id, bool requested) {
  TRY(database_.Execute("UPDATE instances SET shutdown_requested = ? WHERE uuid = ?", requested,
                        id));
  return {};
}

Result<void> InstanceStore::RecordPower(const InstanceId& id, PowerState power, bool switched_off) {
  const int off = switched_off ? 1 : 0;
  if (switched_off) {
    TRY(database_.OnOneConnection<bool>(
        [&](Session& session) { return ChangeState(session, id, Transition::kGuestPoweredOff); }));
  }
  TRY(database_.Execute(
      "UPDATE instances SET power_state = ?, power_wanted = power_wanted AND NOT ?,"
      " pause_wanted = pause_wanted AND power_state = 'paused',"
      " error_message = '', version = version + 1 WHERE uuid = ? AND state = 'created'"
      " AND (power_state <> ? OR (power_wanted AND ?))",
      ToString(power), off, id, ToString(power), off));
  return {};
}

Result<void> InstanceStore::RecordAgent(const InstanceId& id, const AgentFacts& facts) {
  TRY(
      database_.Execute("UPDATE instances SET agent_state = ?, agent_start_time = ?,"
                        " agent_boot_time = ?, version = version + 1 WHERE uuid = ?"
                        " AND state = 'created' AND (agent_state <> ? OR agent_start_time <> ?"
                        " OR agent_boot_time <> ?)",
                        facts.state, facts.start_time, facts.system_boot_time, id, facts.state,
                        facts.start_time, facts.system_boot_time));
  return {};
}

Result<void> InstanceStore::RecordLogin(const InstanceId& id, const LoginFacts& facts) {
  TRY(database_.Execute(
      "UPDATE instances SET boot_state = ?, login_user = ?, host_keys = ?, login_from_agent = ?,"
      " boot_error = ?, version = version + 1 WHERE uuid = ? AND state = 'created'",
      ToString(facts.boot), facts.user, facts.host_keys, facts.from_agent, Storable(facts.error),
      id));
  return {};
}

Result<void> InstanceStore::RecordBoot(const InstanceId& id, BootState boot) {
  TRY(
      database_.Execute("UPDATE instances SET boot_state = ?, version = version + 1"
                        " WHERE uuid = ? AND state = 'created' AND boot_state <> ?",
                        ToString(boot), id, ToString(boot)));
  return {};
}

Result<void> InstanceStore::ReplacePorts(const InstanceId& id) {
  Instance instance = TRY(Find(id));
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    // Locks the row, so that an instance whose ports were just released gets no new ones.
    const auto live = TRY(session.Query(
        "SELECT 1 FROM instances WHERE uuid = ? AND state <> 'deleted' FOR UPDATE", id));
    if (live.empty()) return sf::Fail(Code::kConflict, "instance {} is deleted", id);
    TRY(session.Execute("DELETE FROM ports WHERE instance_uuid = ?", id));
    TRY(ClaimPorts(session, instance));
    TRY(session.Execute("UPDATE instances SET version = version + 1 WHERE uuid = ?", id));
    return {};
  });
}

Result<std::int64_t> InstanceStore::Reap(double age_s, int limit) {
  const auto rows = TRY(database_.Query(
      "SELECT uuid FROM instances WHERE state = 'deleted' AND group_uuid = ''"
      " AND uuid NOT IN (SELECT instance_uuid FROM snapshots WHERE state <> 'error')"
      " AND uuid NOT IN (SELECT uuid FROM kept_disks)"
      " AND disks_from NOT IN (SELECT uuid FROM kept_disks)"
      " AND updated_at < UNIX_TIMESTAMP(NOW(6)) - ? LIMIT ?",
      age_s, limit));
  for (const Row& row : rows) {
    TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
      TRY(session.Execute("DELETE FROM instance_disks WHERE instance_uuid = ?", row.Text(0)));
      TRY(session.Execute("DELETE FROM interfaces WHERE instance_uuid = ?", row.Text(0)));
      TRY(session.Execute("DELETE FROM instances WHERE uuid = ? AND state = 'deleted'",
                          row.Text(0)));
      return {};
    }));
  }
  return static_cast<std::int64_t>(rows.size());
}

}  // namespace sf::store
