// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/snapshot_series.h"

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

}  // namespace

Result<void> AdvanceSeries(Session& session, EventStore& events, const Instance& instance,
                           const ArtifactId& artifact) {
  const auto rows = TRY(SelectIfScheduled(session, artifact));
  if (rows.empty()) return {};
  const auto schedule =
      TRY(EditSchedule(session, instance.uuid, [&rows](SnapshotSchedule& edited, double now) {
        edited.last_at = rows[0].Real(1);
        edited.Advance(now);
      }));
  // The instance or its schedule has ended during the copy.
  if (!schedule) return LeaveSeries(session, artifact.value);
  const auto all = TRY(SelectNamedSnapshots(session, {.lineage = LineageOf(instance)}));
  for (const NamedSnapshot& old : DisplacedFrom(all, schedule->keep))
    TRY(DeleteNamedSnapshot(session, events, old, instance.uuid, schedule->keep));
  return {};
}

Result<void> KeepLastOfSeries(Session& session, const Instance& instance) {
  static const std::string sql = fmt::format(
      "SELECT a.uuid FROM named_snapshots n JOIN artifacts a ON a.uuid = n.artifact_uuid"
      " WHERE n.lineage = ? AND n.scheduled_for = ? AND a.live = 1 AND a.state = 'created'"
      " AND NOT EXISTS (SELECT 1 FROM artifact_versions v JOIN blobs b ON b.uuid = v.blob_uuid"
      " WHERE v.artifact_uuid = a.uuid AND {}) ORDER BY n.position DESC LIMIT 1",
      BlobIsMissing());
  for (const Row& row : TRY(session.Query(sql, LineageOf(instance), instance.uuid)))
    TRY(LeaveSeries(session, row.Text(0)));
  return {};
}

Result<void> RetryIfScheduled(Session& session, const ArtifactId& artifact,
                              const std::string& why) {
  for (const Row& row : TRY(SelectIfScheduled(session, artifact)))
    TRY(RecordScheduleFailure(session, InstanceId(row.Text(0)), why));
  return {};
}

}  // namespace sf::store
