// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/lineage_store.h"

#include <nlohmann/json.hpp>

#include "node/base/json_text.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/snapshot_schedules.h"
#include "node/store/select.h"

namespace sf::store {
namespace {

/// SQL for the lineages `l` to which nothing belongs.
constexpr std::string_view kIsUnused =
    "NOT EXISTS (SELECT 1 FROM instances i WHERE i.uuid = l.instance_uuid)"
    " AND NOT EXISTS (SELECT 1 FROM named_snapshots n WHERE n.lineage = l.uuid)"
    " AND NOT EXISTS (SELECT 1 FROM kept_disks k WHERE k.lineage = l.uuid)";

Lineage LineageWith(const Instance& instance) {
  return {.uuid = LineageOf(instance), .instance = instance.uuid, .snapshots = instance.snapshots};
}

Result<void> WriteLineage(Session& session, const Lineage& lineage) {
  TRY(session.Execute(
      "INSERT INTO lineages (uuid, instance_uuid, snapshot_schedule, last_interfaces, has_copies)"
      " VALUES (?, ?, ?, ?, FALSE) ON DUPLICATE KEY UPDATE instance_uuid = VALUES(instance_uuid),"
      " snapshot_schedule = VALUES(snapshot_schedule), last_interfaces = VALUES(last_interfaces),"
      " has_copies = FALSE",
      lineage.uuid, lineage.instance, ScheduleText(lineage.snapshots),
      JsonText(Encoded(lineage.last_interfaces))));
  return {};
}

}  // namespace

// It writes the row, because a replicated database does not replicate locks.
Result<void> LineageStore::Lock(const Instance& then) {
  TRY(database_.Execute(
      "INSERT INTO lineages (uuid, instance_uuid, snapshot_schedule, last_interfaces, has_copies)"
      " VALUES (?, ?, '', '[]', FALSE)"
      " ON DUPLICATE KEY UPDATE lock_count = lock_count + 1",
      LineageOf(then), then.uuid));
  return {};
}

Result<Lineage> LineageStore::FindEnded(const Instance& then) const {
  return database_.OnOneConnection<Lineage>([&](Session& session) -> Result<Lineage> {
    Lineage lineage{.uuid = LineageOf(then)};
    const auto rows =
        TRY(session.Query("SELECT instance_uuid, NULLIF(snapshot_schedule, ''), last_interfaces"
                          " FROM lineages WHERE uuid = ?",
                          lineage.uuid));
    if (rows.empty()) return Fail(Code::kInternal, "lineage {} is not locked", lineage.uuid);
    const Row& row = rows.front();
    lineage.instance = InstanceId(row.Text(0));
    TRY(ReadColumn(row, 1, lineage.snapshots));
    TRY(DecodeInto(nlohmann::json::parse(row.Text(2), nullptr, /*allow_exceptions=*/false),
                   lineage.last_interfaces, "the last interfaces"));
    return lineage;
  });
}

Result<std::int64_t> LineageStore::Reap(int limit) {
  const auto rows = TRY(database_.Query(
      fmt::format("SELECT l.uuid, l.instance_uuid FROM lineages l WHERE {} LIMIT ?", kIsUnused),
      limit));
  for (const Row& row : rows) {
    TRY(database_.Execute("DELETE FROM lineages WHERE uuid = ? AND instance_uuid = ?", row.Text(0),
                          row.Text(1)));
  }
  return std::ssize(rows);
}

Result<void> JoinLineage(Session& session, const Instance& made) {
  return WriteLineage(session, LineageWith(made));
}

Result<void> SetLineageSchedule(Session& session, const InstanceId& id,
                                const std::optional<SnapshotSchedule>& schedule) {
  for (Instance& instance : TRY(SelectInstances(session, {.uuid = id}))) {
    instance.snapshots = schedule;
    TRY(WriteLineage(session, LineageWith(instance)));
  }
  // The caches of the nodes follow the row of the instance.
  TRY(session.Execute("UPDATE instances SET version = version + 1 WHERE uuid = ?", id));
  return {};
}

Result<void> LeaveLineage(Session& session, const Instance& last) {
  Lineage lineage = LineageWith(last);
  if (lineage.snapshots) lineage.snapshots->due_at = 0;  // It begins anew if the instance returns.
  for (const Interface& nic : last.interfaces) {
    if (nic.state != "deleted") lineage.last_interfaces.emplace_back(nic).metadata.clear();
  }
  return WriteLineage(session, lineage);
}

}  // namespace sf::store
