// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/kept_disks_store.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>
#include <utility>

#include "node/store/insert.h"
#include "node/store/instances/instance_store.h"
#include "node/store/metadata.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"
#include "node/types/kept_disks.h"

namespace sf::store {
namespace {

constexpr double kSecondsAfterFailure = 7 * 86400;

/// SQL that is true while an instance is getting the disks `k`, as a copy or for itself.
constexpr std::string_view kIsInDemand =
    "h.disks_from = k.uuid AND h.power_state = 'initial'"
    " AND (h.state IN ('initial', 'creating') OR h.lost_from <> '')";

/// SQL that is true while the disks `k` belong to a move whose successor is not built yet.
constexpr std::string_view kAwaitsSuccessor =
    "EXISTS (SELECT 1 FROM instances s WHERE s.namespace = k.namespace"
    " AND s.state IN ('initial', 'creating') AND s.restart IS NOT NULL"
    " AND JSON_UNQUOTE(JSON_EXTRACT(s.spec, '$.replaces')) = k.uuid)";

std::string IsNotBeingRestored() {
  return fmt::format("NOT EXISTS (SELECT 1 FROM instances h WHERE {} AND {})", kIsInDemand,
                     kIsHeir);
}

Result<bool> IsInDemand(Session& session, const InstanceId& id) {
  const std::string sql = fmt::format(
      "SELECT 1 FROM kept_disks k JOIN instances h ON {} WHERE k.uuid = ?", kIsInDemand);
  return !TRY(session.Query(sql, id)).empty();
}

Result<double> ReadClock(Session& session) {
  return TRY(session.Query("SELECT UNIX_TIMESTAMP(NOW(6))")).at(0).Real(0);
}

Result<std::vector<KeptDisks>> SelectKeptDisks(Session& session, const KeptDisksFilter& filter,
                                               std::string_view condition = "TRUE") {
  Where where;
  where.And("k.uuid = ?", filter.uuid);
  where.And("k.namespace = ?", filter.name_space);
  where.And("k.node = ?", filter.node);
  where.AndIn("k.lineage", filter.lineages);
  where.And(condition);
  return SelectRecords<KeptDisks>(session, "k",
                                  "kept_disks k JOIN instances i ON i.uuid = k.uuid WHERE " +
                                      where.sql + " ORDER BY k.namespace, k.position",
                                  where.values);
}

/// The cache has no kept disks of other nodes, so the row of an instance repeats the newest
/// deadline. From `undo_uuid`, release 0.8.0 would add a withdrawn row again.
Result<void> RecordNewest(Session& session, const InstanceId& current, const InstanceId& lineage) {
  const auto newest = TRY(
      session.Query(fmt::format("SELECT k.kept_until FROM kept_disks k WHERE k.lineage = ? AND {}"
                                " AND k.name NOT LIKE '{}%' ORDER BY k.position DESC LIMIT 1",
                                IsNotBeingRestored(), kAfterMove),
                    lineage));
  const double until = newest.empty() ? 0 : newest[0].Real(0);
  TRY(
      session.Execute("UPDATE instances SET undo_until = ?, undo_uuid = '', version = version + 1"
                      " WHERE uuid = ? AND (undo_until <> ? OR undo_uuid <> '')",
                      until, current, until));
  return {};
}

Result<std::optional<InstanceId>> CurrentInstanceOf(Session& session, const KeptDisks& kept) {
  const auto rows =
      TRY(session.Query("SELECT uuid FROM instances WHERE lineage = ? AND namespace = ?"
                        " AND state IN ('initial', 'creating', 'created', 'error')",
                        kept.lineage, kept.name_space));
  if (rows.empty()) return std::nullopt;
  return InstanceId(rows[0].Text(0));
}

Result<void> RemoveRow(Session& session, EventStore& events, const KeptDisks& kept,
                       const std::string& reason) {
  if (TRY(session.Execute("DELETE FROM kept_disks WHERE uuid = ?", kept.uuid)) == 0) return {};
  TRY(session.Execute("UPDATE instances SET undo_until = 0, version = version + 1 WHERE uuid = ?",
                      kept.uuid));
  TRY(DropLargeMetadata(session, kInstanceMetadata, kept.uuid.value));
  const auto current = TRY(CurrentInstanceOf(session, kept));
  if (current) TRY(RecordNewest(session, *current, kept.lineage));
  return events.Add(session, {Action::kUndoWithdrawn,
                              current.value_or(kept.uuid),
                              {{"name", kept.name}, {"reason", reason}}});
}

Result<bool> WithdrawUnlessInDemand(Session& session, EventStore& events, const InstanceId& id,
                                    const std::string& reason) {
  TRY(LockRow(session, kKeptDisksRows, id));
  if (TRY(IsInDemand(session, id))) return false;
  for (const KeptDisks& kept : TRY(SelectKeptDisks(session, {.uuid = id})))
    TRY(RemoveRow(session, events, kept, reason));
  return true;
}

/// Many short-lived instances must not push out the disks of one that has run for long, and the
/// spare copies that moves leave must push out no others. Returns whether those of `ended` have
/// stayed.
Result<bool> EnforceLimit(Session& session, EventStore& events, const Instance& ended) {
  bool has_stayed = true;
  for (const Row& row : TRY(session.Query(
           fmt::format("SELECT k.uuid FROM kept_disks k WHERE k.namespace = ? AND k.node = ? AND {}"
                       " AND NOT {} ORDER BY k.name LIKE '{}%', k.lived DESC, k.position DESC"
                       " LIMIT 1000 OFFSET ?",
                       IsNotBeingRestored(), kAwaitsSuccessor, kAfterMove),
           ended.spec.name_space, ended.node, kMaxKeptDiskSets))) {
    const InstanceId id(row.Text(0));
    TRY(WithdrawUnlessInDemand(
        session, events, id,
        fmt::format("a namespace keeps at most {} sets of disks on a node", kMaxKeptDiskSets)));
    has_stayed = has_stayed && id != ended.uuid;
  }
  return has_stayed;
}

/// A restore gives the guest these interfaces back. Their ports only limit what it opens, because
/// the lineage or its present instance knows what is still open.
Result<void> RecordLastInterfaces(Session& session, const Instance& ended, double undo_until) {
  std::vector<Interface> interfaces = ended.interfaces;
  for (Interface& nic : interfaces) nic.metadata.clear();
  TRY(session.Execute("UPDATE instances SET last_interfaces = ?, undo_until = ? WHERE uuid = ?",
                      Encoded(interfaces).dump(), undo_until, ended.uuid));
  return {};
}

/// A restored guest is older than its instance. After a snapshot, that earlier time counts half, so
/// that a series of restores does not push out the disks that the first one has replaced.
double SecondsInUse(const Instance& ended, double end) {
  const double own = end - ended.created_at;
  const double first_created_at = CreationOf(ended).at;
  if (ended.spec.guest_id.empty() || first_created_at == 0) return own;
  const double earlier = ended.created_at - first_created_at;
  return own + (ended.takes_kept_disks() ? earlier : earlier / 2);
}

/// Adds the row for the disks of `ended`, and returns its name.
Result<std::string> AddKeptDisks(Session& session, const Instance& ended, std::string_view cause,
                                 double at, double until) {
  TRY(LockRow(session, kNamespaceRows, ended.spec.name_space));
  std::string name =
      fmt::format("{}-{:%Y%m%d-%H%M%S}", cause, fmt::gmtime(static_cast<std::time_t>(at)));
  const Row last =
      TRY(session.Query("SELECT (SELECT MAX(position) FROM kept_disks WHERE namespace = ?),"
                        " (SELECT MAX(GREATEST(1, SUBSTRING(k.name, ?) + 0))"
                        " FROM instances i FORCE INDEX (by_name)"
                        " STRAIGHT_JOIN kept_disks k ON k.uuid = i.uuid"
                        " WHERE i.namespace = ? AND i.name = ? AND k.name LIKE ?)",
                        ended.spec.name_space, name.size() + 2, ended.spec.name_space,
                        ended.spec.name, name + "%"))
          .at(0);
  if (const auto number = static_cast<int>(last.Real(1)); number > 0)
    name += fmt::format("-{}", number + 1);
  TRY(Insert("kept_disks")
          .Set("uuid", ended.uuid)
          .Set("namespace", ended.spec.name_space)
          .Set("node", ended.node)
          .Set("lineage", LineageOf(ended))
          .Set("name", name)
          .Set("position", last.Integer(0) + 1)
          .Set("lived", SecondsInUse(ended, at))
          .Set("kept_at", at)
          .Set("kept_until", until)
          .Run(session));
  return name;
}

bool IsDisposable(const Instance& instance) {
  return instance.leased || !instance.member.group.empty();
}

}  // namespace

Result<bool> IsOnSilentNode(Session& session, const InstanceId& old) {
  constexpr double kThreeHeartbeats = 30;
  const auto rows =
      TRY(session.Query("SELECT 1 FROM instances i JOIN nodes n ON n.name = i.node WHERE i.uuid = ?"
                        " AND (n.state = 'stopped' OR n.heartbeat < UNIX_TIMESTAMP(NOW(6)) - ?)",
                        old, kThreeHeartbeats));
  return !rows.empty();
}

Result<std::optional<std::string>> KeepDeleted(Session& session, EventStore& events,
                                               const Instance& instance) {
  if (!instance.was_built() || IsDisposable(instance)) return std::nullopt;
  const auto node = TRY(session.Query(
      "SELECT undo_seconds, UNIX_TIMESTAMP(NOW(6)) FROM nodes WHERE name = ? AND undo_seconds > 0",
      instance.node));
  if (node.empty()) return std::nullopt;
  const double now = node[0].Real(1);
  const double until = now + node[0].Real(0);
  TRY(RecordLastInterfaces(session, instance, until));
  TRY(AddTombstone(session, instance.uuid.value));
  std::string name = TRY(AddKeptDisks(session, instance, kAfterDeletion, now, until));
  if (!TRY(EnforceLimit(session, events, instance))) return std::nullopt;
  return name;
}

Result<bool> KeepAfterFailure(Session& session, const Instance& failed) {
  const InstanceId& id = failed.spec.replaces;
  const auto old = TRY(SelectInstances(session, {.uuid = id}));
  if (old.empty()) return false;
  const double now = TRY(ReadClock(session));
  const double until = now + kSecondsAfterFailure;
  if (TRY(session.Execute("UPDATE kept_disks SET kept_until = ? WHERE uuid = ?", until, id)) == 0)
    TRY(AddKeptDisks(session, old[0], kAfterReplacement, now, until));
  TRY(RecordNewest(session, failed.uuid, LineageOf(failed)));
  return true;
}

Result<void> NoteDisksTaken(Session& session, const Instance& heir) {
  TRY(session.Execute("DELETE FROM kept_disks WHERE uuid = ?", heir.disks_from));
  TRY(session.Execute("UPDATE instances SET undo_until = 0 WHERE uuid = ?", heir.disks_from));
  return {};
}

Result<void> NoteMoveCompleted(Session& session, EventStore& events, const Instance& successor) {
  const InstanceId& id = successor.spec.replaces;
  if (TRY(session.Execute("UPDATE kept_disks SET name = REPLACE(name, ?, ?) WHERE uuid = ?",
                          std::string(kAfterReplacement), std::string(kAfterMove), id)) == 0)
    return {};
  TRY(RecordNewest(session, successor.uuid, LineageOf(successor)));
  for (const Instance& old : TRY(SelectInstances(session, {.uuid = id})))
    TRY(EnforceLimit(session, events, old));
  return {};
}

Result<void> WithdrawKeptDisks(Session& session, EventStore& events, const KeptDisksFilter& filter,
                               const std::string& reason) {
  for (const KeptDisks& kept : TRY(SelectKeptDisks(session, filter))) {
    if (filter.name_space) TRY(AddTombstone(session, kept.uuid.value));
    TRY(RemoveRow(session, events, kept, reason));
  }
  return {};
}

Result<std::vector<KeptDisks>> KeptDisksStore::List(const KeptDisksFilter& filter) const {
  return database_.OnOneConnection<std::vector<KeptDisks>>(
      [&](Session& session) { return SelectKeptDisks(session, filter, IsNotBeingRestored()); });
}

Result<Instance> KeptDisksStore::FindInstance(const InstanceId& id) const {
  return database_.OnOneConnection<Instance>([&](Session& session) -> Result<Instance> {
    auto found = TRY(SelectInstances(session, {.uuid = id}));
    const auto rows =
        TRY(session.Query("SELECT last_interfaces FROM instances WHERE uuid = ?", id));
    if (found.empty() || rows.empty())
      return Fail(Code::kConflict, "the settings of instance {} are no longer known", id);
    // Release 0.7.0 has not recorded them after a deadline, but the deleted interfaces remain.
    if (rows[0].IsNull(0)) return std::move(found[0]);
    found[0].interfaces = TRY(Decoded<std::vector<Interface>>(
        nlohmann::json::parse(rows[0].Text(0), nullptr, /*allow_exceptions=*/false),
        "the stored interfaces"));
    return std::move(found[0]);
  });
}

Result<void> KeptDisksStore::Lock(const Instance& wanted) {
  const InstanceId& id = wanted.disks_from;
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockRow(session, kKeptDisksRows, id));
    if (TRY(SelectKeptDisks(session, {.uuid = id}, IsNotBeingRestored())).empty())
      return Fail(Code::kConflict, "the disks of instance {} are no longer kept", id);
    if (!wanted.takes_kept_disks() || !TRY(IsInDemand(session, id))) return {};
    return Fail(Code::kNotReady, "a clone is still copying the disks of instance {}", id);
  });
}

Result<std::int64_t> KeptDisksStore::SecondsFor(const Instance& instance) const {
  if (IsDisposable(instance)) return 0;
  const auto node = TRY(database_.Query(
      "SELECT undo_seconds FROM nodes WHERE name = ? AND state <> 'deleted'", instance.node));
  return node.empty() ? 0 : node[0].Integer(0);
}

Result<bool> KeptDisksStore::KeepReplaced(const Instance& old, std::int64_t seconds) {
  return database_.Transaction<bool>([&](Session& session) -> Result<bool> {
    // Even without a time, the disks are kept if the successor fails.
    TRY(RecordLastInterfaces(session, old, /*undo_until=*/0));
    if (seconds == 0) return false;
    if (!TRY(IsOnSilentNode(session, old.uuid))) TRY(AddTombstone(session, old.uuid.value));
    const double now = TRY(ReadClock(session));
    TRY(AddKeptDisks(session, old, kAfterReplacement, now, now + static_cast<double>(seconds)));
    return EnforceLimit(session, events_, old);
  });
}

// The time matters only if the successor ends before it is built.
Result<void> KeptDisksStore::KeepForSuccessor(const Instance& old, std::int64_t seconds) {
  constexpr std::int64_t kMinSeconds = 3600;
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(RecordLastInterfaces(session, old, /*undo_until=*/0));
    const double now = TRY(ReadClock(session));
    TRY(AddKeptDisks(session, old, kAfterReplacement, now,
                     now + static_cast<double>(std::max(seconds, kMinSeconds))));
    return {};
  });
}

Result<void> KeptDisksStore::PassOn(const Instance& successor) {
  return database_.Transaction<void>([&](Session& session) {
    return RecordNewest(session, successor.uuid, LineageOf(successor));
  });
}

Result<bool> KeptDisksStore::Withdraw(const InstanceId& id, const std::string& reason) {
  return database_.Transaction<bool>(
      [&](Session& session) { return WithdrawUnlessInDemand(session, events_, id, reason); });
}

Result<bool> KeptDisksStore::Erase(const InstanceId& id) {
  return database_.Transaction<bool>([&](Session& session) -> Result<bool> {
    if (!TRY(WithdrawUnlessInDemand(session, events_, id, kErasedByOwner))) return false;
    TRY(AddTombstone(session, id.value));
    return true;
  });
}

Result<void> KeptDisksStore::EraseAll(const NamespaceId& name_space) {
  return database_.Transaction<void>([&](Session& session) {
    return WithdrawKeptDisks(session, events_, {.name_space = name_space}, kErasedByOwner);
  });
}

Result<void> KeptDisksStore::RecordLabDeletion(const NamespaceId& name_space,
                                               const std::string& name) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const KeptDisks& kept : TRY(SelectKeptDisks(session, {.name_space = name_space}))) {
      if (kept.lab_file != name || kept.is_lab_deleted) continue;
      TRY(session.Execute("UPDATE kept_disks SET lab_deleted = TRUE WHERE lineage = ?",
                          kept.lineage));
    }
    return {};
  });
}

Result<void> KeptDisksStore::WithdrawExpired(TrustedTime now) {
  for (const Row& row : TRY(database_.Query("SELECT uuid, kept_until, name FROM kept_disks"
                                            " WHERE kept_until <= UNIX_TIMESTAMP(NOW(6))"))) {
    if (!now.HasReached(row.Real(1))) continue;
    const InstanceId id(row.Text(0));
    TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
      if (!TRY(WithdrawUnlessInDemand(session, events_, id, "their time is over"))) return {};
      const bool was_out_of_reach =
          row.Text(2).starts_with(kAfterReplacement) && TRY(IsOnSilentNode(session, id));
      return was_out_of_reach ? RemoveTombstone(session, id.value) : Result<void>();
    }));
  }
  return {};
}

Result<std::map<InstanceId, double>> KeptDisksStore::DeadlinesOn(const NodeId& node) const {
  std::map<InstanceId, double> deadlines;
  for (const Row& row :
       TRY(database_.Query("SELECT uuid, kept_until FROM kept_disks WHERE node = ?", node)))
    deadlines.emplace(InstanceId(row.Text(0)), row.Real(1));
  return deadlines;
}

Result<std::optional<InstanceId>> KeptDisksStore::RowForDisksOf(const InstanceId& id) const {
  const std::string sql = fmt::format(
      "SELECT uuid FROM kept_disks WHERE uuid = ? UNION ALL SELECT k.uuid FROM instances h"
      " JOIN kept_disks k ON k.uuid = h.disks_from WHERE h.uuid = ? AND {}",
      kIsHeir);
  const auto rows = TRY(database_.Query(sql, id, id));
  if (rows.empty()) return std::nullopt;
  return InstanceId(rows[0].Text(0));
}

Result<std::vector<InstanceId>> KeptDisksStore::HeirsOf(const InstanceId& id) const {
  std::vector<InstanceId> heirs;
  for (const Row& row : TRY(database_.Query(
           fmt::format("SELECT h.uuid FROM instances h WHERE h.disks_from = ? AND {}", kIsHeir),
           id)))
    heirs.emplace_back(row.Text(0));
  return heirs;
}

// One statement sees both rows of a replacement, or neither.
Result<bool> KeptDisksStore::AreWanted(const InstanceId& id) const {
  return !TRY(database_.Query(
                  "SELECT 1 FROM kept_disks WHERE uuid = ? UNION ALL SELECT 1 FROM instances"
                  " WHERE uuid = ? AND state <> 'deleted' AND power_state <> 'initial'"
                  " UNION ALL SELECT 1 FROM instances WHERE disks_from = ?"
                  " AND (state IN ('initial', 'creating') OR lost_from IN ('initial', 'creating'))",
                  id, id, id))
              .empty();
}

Result<void> KeptDisksStore::AdoptExpired(const InstanceId& id, std::int64_t seconds) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockRow(session, kInstanceRows, id));
    const auto rows =
        TRY(session.Query("SELECT i.updated_at, UNIX_TIMESTAMP(NOW(6)) + ? FROM instances i"
                          " JOIN namespaces s ON s.name = i.namespace AND s.state = 'created'"
                          " WHERE i.uuid = ? AND i.keeps_disks",
                          seconds, id));
    if (rows.empty()) return {};
    const double until = rows[0].Real(1);
    TRY(session.Execute("UPDATE instances SET keeps_disks = FALSE, undo_until = ? WHERE uuid = ?",
                        until, id));
    TRY(AddTombstone(session, id.value));
    for (const Instance& expired : TRY(SelectInstances(session, {.uuid = id})))
      TRY(AddKeptDisks(session, expired, kAfterDeletion, rows[0].Real(0), until));
    return {};
  });
}

}  // namespace sf::store
