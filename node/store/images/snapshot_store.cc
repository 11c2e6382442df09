// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/snapshot_store.h"

#include <algorithm>

#include "node/base/uuid.h"
#include "node/store/access/default_quota.h"
#include "node/store/access/leftovers.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/event_store.h"
#include "node/store/images/artifact_store.h"
#include "node/store/images/snapshot_series.h"
#include "node/store/instances/instance_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

constexpr std::string_view kUnderWay = "s.state IN ('initial', 'creating')";

constexpr double kLongestWaitS = 3600;
/// A node may be away for long, and must then still find out that it has to keep the disks.
constexpr double kDebtAgeS = 90 * 86400;

Result<std::vector<Snapshot>> SelectSnapshots(auto& source, const InstanceId& instance,
                                              std::string_view condition) {
  return SelectRecords<Snapshot>(
      source, "s", fmt::format("snapshots s WHERE s.instance_uuid = ? AND {}", condition),
      {instance.value});
}

}  // namespace

// Files count in whole GB, so a namespace at its limit may still have space for the snapshot,
// unless its instances alone reach that limit.
Result<void> CheckHasQuotaLeft(Session& session, const NamespaceId& name) {
  const Quota quota = TRY(QuotasOf(session, name)).at("disk");
  const auto lowest = quota.Lowest();
  if (!lowest) return {};
  const auto disks = TRY(session.Query(
      fmt::format("SELECT SUM(i.disk_gb) FROM instances i WHERE i.namespace = ? AND {}",
                  kTakesRoom),
      name));
  const bool is_full = disks.at(0).Integer(0) >= *lowest;
  const Limits limits = quota.limit ? Limits{{"disk", *quota.limit}} : Limits();
  auto fits = CheckLimits(session, name, limits, {{"disk", is_full ? 1 : 0}});
  if (!fits && is_full && fits.error().code == Code::kNoCapacity)
    fits.error().message += "; a snapshot counts as 1 GB until its size is known";
  return fits;
}

Result<void> LockForSnapshot(Session& session, const Instance& instance) {
  // The instance's row is the lock of its snapshots.
  TRY(LockRow(session, kInstanceRows, instance.uuid));
  const auto rows = TRY(
      session.Query("SELECT state, JSON_UNQUOTE(JSON_EXTRACT(restart, '$.state')) IN ('copying', "
                    "'stopping', 'finishing', 'reverting') FROM instances WHERE uuid = ?",
                    instance.uuid));
  if (rows.empty() || rows[0].Text(0) != "created") {
    return Fail(Code::kNotReady, "instance {} is not in the state created", instance.uuid);
  }
  // A snapshot would remove the checkpoint of a move, or lose its guest.
  if (rows[0].Integer(1) != 0) {
    return Because(Reason::kLocked, Fail(Code::kConflict, "instance {} is being resized or moved",
                                         instance.spec.name));
  }
  const auto busy = TRY(session.Query(
      fmt::format("SELECT 1 FROM snapshots s WHERE s.instance_uuid = ? AND {} LIMIT 1", kUnderWay),
      instance.uuid));
  if (!busy.empty()) {
    return Because(
        Reason::kLocked,
        Fail(Code::kConflict, "a snapshot of instance {} is in progress", instance.uuid));
  }
  // If it fails after the end of the instance, the disks go to lost-found.
  TRY(RoomFor(session, instance.spec.name_space, Leftover::kLostDisks));
  return {};
}

Result<void> InsertSnapshot(Session& session, const Snapshot& snapshot, const NodeId& node) {
  TRY(session.Execute(
      "INSERT INTO snapshots (blob_uuid, artifact_uuid, instance_uuid, node, device, thin,"
      " is_named, image_namespace, image_name, state, error_message, created_at)"
      " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, 'initial', '', UNIX_TIMESTAMP(NOW(6)))",
      snapshot.blob, snapshot.artifact, snapshot.instance, node, snapshot.device, snapshot.thin,
      snapshot.is_named, snapshot.image_namespace, snapshot.image_name));
  return {};
}

Result<std::vector<Snapshot>> SnapshotStore::Request(const Instance& instance,
                                                     const std::vector<std::string>& devices,
                                                     bool thin) {
  using Snapshots = std::vector<Snapshot>;
  return database_.Transaction<Snapshots>([&](Session& session) -> Result<Snapshots> {
    TRY(LockForSnapshot(session, instance));
    TRY(CheckHasQuotaLeft(session, instance.spec.name_space));
    Snapshots made;
    for (const std::string& device : devices) {
      Snapshot snapshot;
      snapshot.blob = BlobId(MakeUuid());
      snapshot.instance = instance.uuid;
      snapshot.device = device;
      snapshot.artifact = TRY(EnsureArtifact(session, instance.spec.name_space, "snapshot",
                                             SnapshotUrl(instance.uuid, device), /*shared=*/false));
      snapshot.thin = thin;
      TRY(InsertSnapshot(session, snapshot, instance.node));
      made.push_back(std::move(snapshot));
    }
    TRY(events_.Add(session, {Action::kSnapshotRequested, instance.uuid, {{"devices", devices}}}));
    return made;
  });
}

Result<Snapshot> SnapshotStore::RequestSave(const Instance& instance, Snapshot save) {
  save.blob = BlobId(MakeUuid());
  save.instance = instance.uuid;
  TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockForSnapshot(session, instance));
    TRY(CheckHasQuotaLeft(session, instance.spec.name_space));
    TRY(InsertSnapshot(session, save, instance.node));
    const std::vector<std::string> devices = {save.device};
    return events_.Add(session,
                       {Action::kSnapshotRequested, instance.uuid, {{"devices", devices}}});
  }));
  return save;
}

Result<std::vector<Snapshot>> SnapshotStore::SavesOf(const InstanceId& instance) const {
  return SelectSnapshots(database_, instance, "s.image_name <> '' ORDER BY s.created_at");
}

Result<std::vector<Snapshot>> SnapshotStore::List(const Instance& instance, bool with_named) const {
  using Snapshots = std::vector<Snapshot>;
  return database_.OnOneConnection<Snapshots>([&](Session& session) -> Result<Snapshots> {
    // These come first, so that one that finishes between the two queries is not missed.
    const auto unfinished = TRY(SelectSnapshots(
        session, instance.uuid,
        "NOT EXISTS (SELECT 1 FROM artifact_versions v WHERE v.blob_uuid = s.blob_uuid)"));
    // A finished snapshot is a version of an artifact.
    Snapshots snapshots = TRY(SelectRecords<Snapshot>(
        session, "s",
        fmt::format(
            "(SELECT v.blob_uuid, v.artifact_uuid, ? AS instance_uuid, 'created' AS state,"
            " SUBSTRING_INDEX(a.source_url, '/', -1) AS device, IF({}, '{}', '') AS error_message,"
            " b.size AS bytes, b.size AS total_bytes, b.fetched_at AS created_at,"
            " FALSE AS is_named, '' AS image_namespace, '' AS image_name,"
            " EXISTS (SELECT 1 FROM blob_bases t WHERE t.blob_uuid = b.uuid) AS thin"
            " FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
            " JOIN blobs b ON b.uuid = v.blob_uuid"
            " WHERE a.namespace = ? AND a.type = 'snapshot' AND a.live = 1"
            " AND a.source_url LIKE CONCAT(?, '%')) s",
            BlobIsMissing(), kMissingFile),
        {instance.uuid.value, instance.spec.name_space.value, SnapshotUrl(instance.uuid, "")}));
    for (const Snapshot& row : unfinished) {
      if (!std::ranges::contains(snapshots, row.blob, &Snapshot::blob)) snapshots.push_back(row);
    }
    if (!with_named)
      std::erase_if(snapshots,
                    [](const Snapshot& one) { return one.is_named || one.saves_image(); });
    std::ranges::stable_sort(snapshots, {}, &Snapshot::created_at);
    return snapshots;
  });
}

Result<std::vector<Snapshot>> SnapshotStore::UnderWayOf(const InstanceId& instance) const {
  return SelectSnapshots(database_, instance, fmt::format("{} ORDER BY s.device", kUnderWay));
}

Result<void> SnapshotStore::Claim(const InstanceId& instance) {
  const auto claimed = TRY(database_.Execute(
      "UPDATE snapshots SET state = 'creating' WHERE instance_uuid = ? AND state = 'initial'",
      instance));
  if (claimed > 0) return {};
  return sf::Fail(Code::kConflict, "instance {} no longer has a pending snapshot", instance);
}

Result<void> SnapshotStore::RecordProgress(const InstanceId& instance, std::int64_t bytes,
                                           std::int64_t total_bytes) {
  TRY(
      database_.Execute("UPDATE snapshots SET bytes = ?, total_bytes = ?"
                        " WHERE instance_uuid = ? AND state = 'creating'",
                        bytes, total_bytes, instance));
  return {};
}

Result<void> SnapshotStore::Done(const Snapshot& snapshot, const NewEvent& event) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute("DELETE FROM snapshots WHERE blob_uuid = ?", snapshot.blob));
    // Earlier failures go, too, so that a rebuild does not take one for the last snapshot.
    if (snapshot.saves_image()) {
      TRY(
          session.Execute("DELETE FROM snapshots WHERE instance_uuid = ? AND device = ?"
                          " AND image_name <> '' AND state = 'error' AND NOT keeps_disks",
                          snapshot.instance, snapshot.device));
    }
    return events_.Add(session, event);
  });
}

Result<void> SnapshotStore::Fail(const InstanceId& instance, const std::string& message) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockRow(session, kInstanceRows, instance));
    const bool has_ended = TRY(session.Query("SELECT 1 FROM instances WHERE uuid = ? AND state NOT "
                                             "IN ('delete-wait', 'deleted')",
                                             instance))
                               .empty();
    // Snapshots that became versions before a crash have not failed.
    TRY(
        session.Execute("DELETE s FROM snapshots s JOIN artifact_versions v"
                        " ON v.blob_uuid = s.blob_uuid WHERE s.instance_uuid = ?",
                        instance));
    const auto rows =
        TRY(SelectSnapshots(session, instance, fmt::format("{} FOR UPDATE", kUnderWay)));
    for (const Snapshot& snapshot : rows) {
      TRY(FailIn(session, snapshot,
                 has_ended ? fmt::format("{}; the disks {}", message, kGoToLostFound) : message));
      if (has_ended)
        TRY(session.Execute("UPDATE snapshots SET keeps_disks = TRUE WHERE blob_uuid = ?",
                            snapshot.blob));
    }
    return rows.empty() ? Result<void>() : RetryIfScheduled(session, rows[0].artifact, message);
  });
}

Result<void> SnapshotStore::FailIn(Session& session, const Snapshot& snapshot,
                                   const std::string& message) {
  TRY(session.Execute("UPDATE snapshots SET state = 'error', error_message = ? WHERE blob_uuid = ?",
                      Storable(message), snapshot.blob));
  TRY(
      session.Execute("UPDATE artifacts SET state = IF(last_index = 0, 'error', state),"
                      " error_message = ?, version = version + 1 WHERE uuid = ? AND live = 1",
                      Storable(message), snapshot.artifact));
  return events_.Add(
      session,
      {Action::kSnapshotFailed,
       snapshot.instance,
       {{"device", snapshot.device}, {"blob_uuid", snapshot.blob.value}, {"error", message}}});
}

Result<SnapshotDebt> SnapshotStore::DebtOf(const InstanceId& instance) const {
  const Row row =
      TRY(database_.Query(
              fmt::format(
                  "SELECT MAX({}), MAX(s.keeps_disks) FROM snapshots s WHERE s.instance_uuid = ?",
                  kUnderWay),
              instance))
          .at(0);
  if (row.Integer(0) != 0) return SnapshotDebt::kUnderWay;
  return row.Integer(1) != 0 ? SnapshotDebt::kFailed : SnapshotDebt::kNone;
}

Result<void> SnapshotStore::Reap(double age_s) {
  TRY(
      database_.Execute("DELETE FROM snapshots WHERE state = 'error'"
                        " AND created_at < UNIX_TIMESTAMP(NOW(6)) - IF(keeps_disks, ?, ?)",
                        kDebtAgeS, age_s));
  const auto overdue = TRY(
      database_.Query(fmt::format("SELECT DISTINCT s.instance_uuid, n.name IS NULL FROM snapshots s"
                                  " LEFT JOIN nodes n ON n.name = s.node AND n.state <> 'deleted'"
                                  " LEFT JOIN instances i ON i.uuid = s.instance_uuid"
                                  " WHERE {} AND (n.name IS NULL OR i.uuid IS NULL OR (i.state IN "
                                  "('delete-wait', 'deleted')"
                                  " AND i.updated_at < UNIX_TIMESTAMP(NOW(6)) - ?))",
                                  kUnderWay),
                      kLongestWaitS));
  for (const Row& row : overdue) {
    TRY(Fail(InstanceId(row.Text(0)),
             row.Integer(1) != 0 ? "its node was deleted"
                                 : "it was not done an hour after the end of its instance"));
  }
  return {};
}

}  // namespace sf::store
