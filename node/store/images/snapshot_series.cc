// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/snapshot_series.h"

#include <algorithm>

#include "node/store/images/named_snapshot_store.h"
#include "node/store/instances/snapshot_schedules.h"
#include "node/store/records.h"

namespace sf::store {
namespace {

/// Returns no row for a snapshot that was taken by hand.
Result<std::vector<Row>> SelectIfScheduled(Session& session, const ArtifactId& artifact) {
  return session.Query(
      "SELECT n.scheduled_for, a.created_at FROM named_snapshots n"
      " JOIN artifacts a ON a.uuid = n.artifact_uuid WHERE a.uuid = ? AND n.scheduled_for <> ''",
      artifact);
}

Result<void> LeaveSeries(Session& session, const std::string& artifact) {
  TRY(session.Execute("UPDATE named_snapshots SET series = '' WHERE artifact_uuid = ?", artifact));
  return {};
}

Result<void> DeleteDisplaced(Session& session, EventStore& events, const InstanceId& instance,
                             const std::vector<NamedSnapshot>& all, std::int64_t keep,
                             std::size_t copies) {
  if (keep == 0 || SizeOfSeries(all) < keep) return {};
  for (const NamedSnapshot& old : DisplacedFrom(all, keep, TRY(ReadReplicaGoal(session, copies))))
    TRY(DeleteNamedSnapshot(session, events, old, instance, keep));
  return {};
}

}  // namespace

Result<ReplicaGoal> ReadReplicaGoal(Session& session, std::size_t copies) {
  ReplicaGoal goal{.copies = copies};
  for (const Row& row :
       TRY(session.Query("SELECT name FROM nodes WHERE state <> 'deleted' AND NOT drained")))
    goal.nodes.emplace(row.Text(0));
  return goal;
}

Result<bool> HasSeries(Session& session, const Instance& instance) {
  return SizeOfSeries(TRY(SelectNamedSnapshots(session, {.lineages = {LineageOf(instance)}}))) > 0;
}

Result<void> AdvanceSeries(Session& session, EventStore& events, const Instance& instance,
                           const ArtifactId& artifact, std::size_t copies,
                           const std::function<Result<void>()>& check_quota) {
  const auto rows = TRY(SelectIfScheduled(session, artifact));
  if (rows.empty()) return check_quota();
  auto schedule = TRY(LockSchedule(session, instance.uuid));
  if (!schedule) {  // The instance or its schedule has ended during the copy.
    TRY(LeaveSeries(session, artifact.value));
    return check_quota();
  }
  const auto all = TRY(SelectNamedSnapshots(session, {.lineages = {LineageOf(instance)}}));
  const bool is_counted = std::ranges::any_of(all, [&artifact](const NamedSnapshot& one) {
    return one.artifact == artifact && one.series == Series::kCounted;
  });
  const std::int64_t earlier = SizeOfSeries(all) - (is_counted ? 1 : 0);
  // A full series does not grow anyway, and the check reads all files of the namespace.
  const bool is_full = is_counted && std::min(earlier, schedule->trims_to) >= schedule->keep;
  const auto fits = is_full ? Result<void>() : check_quota();
  if (!fits && (fits.error().code != Code::kNoCapacity || !is_counted || earlier == 0)) return fits;
  schedule = TRY(EditSchedule(session, instance.uuid, [&](SnapshotSchedule& edited, double now) {
    edited.NoteSnapshot(rows[0].Real(1), earlier, /*may_grow=*/fits.has_value(), now);
  }));
  return DeleteDisplaced(session, events, instance.uuid, all, schedule ? schedule->trims_to : 0,
                         copies);
}

Result<void> TrimSeriesWith(Database& database, EventStore& events, const BlobId& blob,
                            std::size_t copies) {
  for (const Row& row : TRY(database.Query(
           "SELECT DISTINCT n.scheduled_for, n.lineage FROM (SELECT uuid FROM blobs WHERE uuid = ?"
           " UNION SELECT blob_uuid FROM blob_bases WHERE base_uuid = ?) p"
           " JOIN artifact_versions v ON v.blob_uuid = p.uuid"
           " JOIN named_snapshots n ON n.artifact_uuid = v.artifact_uuid"
           " WHERE n.series = 'counted'",
           blob, blob))) {
    const InstanceId instance(row.Text(0));
    TRY(database.Transaction<void>([&](Session& session) -> Result<void> {
      const auto schedule = TRY(LockSchedule(session, instance));
      if (!schedule) return {};
      const auto all = TRY(SelectNamedSnapshots(session, {.lineages = {InstanceId(row.Text(1))}}));
      return DeleteDisplaced(session, events, instance, all, schedule->trims_to, copies);
    }));
  }
  return {};
}

Result<void> KeepLastOfSeries(Session& session, const Instance& instance) {
  static const std::string sql = fmt::format(
      "SELECT a.uuid, NOT EXISTS (SELECT 1 FROM artifact_versions v WHERE v.artifact_uuid = a.uuid"
      " AND (SELECT COUNT(*) FROM blob_locations l WHERE l.blob_uuid = v.blob_uuid) < 2)"
      " FROM named_snapshots n JOIN artifacts a ON a.uuid = n.artifact_uuid"
      " WHERE n.lineage = ? AND n.scheduled_for = ? AND a.live = 1 AND a.state = 'created'"
      " AND NOT EXISTS (SELECT 1 FROM artifact_versions v JOIN blobs b ON b.uuid = v.blob_uuid"
      " WHERE v.artifact_uuid = a.uuid AND {}) ORDER BY n.position DESC",
      BlobIsMissing());
  const auto rows = TRY(session.Query(sql, LineageOf(instance), instance.uuid));
  if (rows.empty()) return {};
  const auto replicated =
      std::ranges::find_if(rows, [](const Row& row) { return row.Integer(1) != 0; });
  if (replicated != rows.end()) TRY(LeaveSeries(session, replicated->Text(0)));
  return LeaveSeries(session, rows.front().Text(0));
}

Result<void> RetryIfScheduled(Session& session, const ArtifactId& artifact,
                              const std::string& why) {
  for (const Row& row : TRY(SelectIfScheduled(session, artifact)))
    TRY(RecordScheduleFailure(session, InstanceId(row.Text(0)), why));
  return {};
}

}  // namespace sf::store
