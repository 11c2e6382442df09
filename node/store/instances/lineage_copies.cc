// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/lineage_copies.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "node/base/json_text.h"
#include "node/store/instances/snapshot_schedules.h"
#include "node/store/records.h"
#include "node/store/schema.h"

namespace sf::store::lineage_copies {
namespace {

using nlohmann::json;

/// A snapshot's record has this key if it has the ports with which the last instance ended.
constexpr char kHasLastPorts[] = "has_last_ways_in";
/// This is our value for it. 0.7.0 removes the key at a restore, and writes `true` at a deletion.
/// So while the value is there, that release has not touched the lineage.
constexpr char kFromLineage[] = "lineage";

/// A named snapshot stores this record of its instance.
struct Record {
  ArtifactId artifact;
  Instance instance;
  json mark;  ///< the value of kHasLastPorts, or null
};

Result<bool> AreCopiesNeeded(Session& session) {
  return TRY(session.Query("SELECT 1 FROM schema_version WHERE version >= ?", kVersionLimit))
      .empty();
}

/// Returns the newest first. Deleted snapshots count, because 0.7.0 also changes them.
Result<std::vector<Record>> SelectRecordsOf(Session& session, const InstanceId& lineage) {
  std::vector<Record> records;
  for (const Row& row :
       TRY(session.Query("SELECT artifact_uuid, instance_record FROM"
                         " named_snapshots WHERE lineage = ? ORDER BY position DESC",
                         lineage))) {
    const json stored = json::parse(row.Text(1), nullptr, /*allow_exceptions=*/false);
    auto instance = Decoded<Instance>(stored, "the instance of a snapshot");
    if (!instance) continue;  // A damaged snapshot must not keep its instance from being deleted.
    records.push_back(
        {ArtifactId(row.Text(0)), *std::move(instance), stored.value(kHasLastPorts, json())});
  }
  return records;
}

Result<void> WriteRecord(Session& session, const Record& record) {
  json stored = Encoded(record.instance);
  if (!record.mark.is_null()) stored[kHasLastPorts] = record.mark;
  TRY(session.Execute("UPDATE named_snapshots SET instance_record = ? WHERE artifact_uuid = ?",
                      JsonText(stored), record.artifact));
  return {};
}

Result<void> CopySchedule(Session& session, const Instance& instance) {
  TRY(session.Execute("UPDATE instances SET snapshot_schedule = NULLIF(?, '') WHERE uuid = ?",
                      ScheduleText(instance.snapshots), instance.uuid));
  return {};
}

}  // namespace

Result<bool> WriteAtCreation(Session& session, const Instance& made) {
  if (!TRY(AreCopiesNeeded(session))) return false;
  if (made.snapshots) TRY(CopySchedule(session, made));
  if (made.spec.lineage.empty()) return true;
  // From now on, its ports may change again.
  for (Record& record : TRY(SelectRecordsOf(session, made.spec.lineage))) {
    if (!std::exchange(record.mark, json()).is_null()) TRY(WriteRecord(session, record));
  }
  return true;
}

Result<bool> WriteSchedule(Session& session, const Instance& instance) {
  if (!TRY(AreCopiesNeeded(session))) return false;
  TRY(CopySchedule(session, instance));
  return true;
}

// Without a snapshot, 0.7.0 cannot bring the instance back, so the row stays true.
Result<bool> WriteAtEnd(Session& session, const Lineage& lineage) {
  if (!TRY(AreCopiesNeeded(session))) return false;
  auto records = TRY(SelectRecordsOf(session, lineage.uuid));
  for (Record& record : records) {
    Instance& then = record.instance;
    then.snapshots = lineage.snapshots;
    record.mark = json();
    if (!lineage.last_interfaces.empty()) {
      then.interfaces = WithIngressOf(lineage.last_interfaces, then.interfaces);
      record.mark = kFromLineage;
    }
    TRY(WriteRecord(session, record));
  }
  return !records.empty();
}

Result<void> Lock(Database& database, const InstanceId& lineage) {
  TRY(database.Execute(
      "UPDATE named_snapshots n JOIN artifacts a ON a.uuid = n.artifact_uuid AND a.live = 1"
      " SET a.version = a.version + 1 WHERE n.lineage = ?",
      lineage));
  return {};
}

Result<void> Read(Session& session, const Instance& then, Lineage& lineage) {
  const auto records = TRY(SelectRecordsOf(session, lineage.uuid));
  const auto is_ours = [](const Record& record) { return record.mark == kFromLineage; };
  if (!records.empty() && std::ranges::all_of(records, is_ours)) return {};
  lineage.last_interfaces.clear();
  if (records.empty()) return {};
  // Each record has only the ports that fit its own interfaces.
  const auto own = std::ranges::find_if(records, [&then](const Record& record) {
    return record.instance.uuid == then.uuid &&
           record.instance.interfaces.size() == then.interfaces.size();
  });
  const Record& record = own != records.end() ? *own : records.front();
  lineage.snapshots = record.instance.snapshots;
  if (!record.mark.is_null()) lineage.last_interfaces = record.instance.interfaces;
  return {};
}

Result<void> ReleaseDeletedSnapshots(Database& database) {
  for (const Row& row : TRY(database.Query(
           "SELECT l.uuid, l.instance_uuid FROM named_snapshots n"
           " JOIN lineages l ON l.uuid = n.lineage AND l.has_copies AND l.last_interfaces <> '[]'"
           " JOIN artifacts a ON a.uuid = n.artifact_uuid GROUP BY l.uuid, l.instance_uuid"
           " HAVING COUNT(a.live) = 0"
           " AND MIN(JSON_VALUE(n.instance_record, '$.has_last_ways_in') <=> ?)",
           kFromLineage))) {
    TRY(database.Execute(
        "UPDATE lineages SET has_copies = FALSE WHERE uuid = ? AND instance_uuid = ?", row.Text(0),
        row.Text(1)));
  }
  return {};
}

}  // namespace sf::store::lineage_copies
