// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/named_snapshot_store.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/uuid.h"
#include "node/store/access/default_quota.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/images/artifact_store.h"
#include "node/store/images/snapshot_series.h"
#include "node/store/images/snapshot_store.h"
#include "node/store/images/uncleaned_disks.h"
#include "node/store/instances/instance_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/types/action.h"
#include "node/types/error.h"
#include "node/types/image.h"

namespace sf::store {
namespace {

using nlohmann::json;

constexpr std::string_view kLiveSnapshots =
    "named_snapshots n JOIN artifacts a ON a.uuid = n.artifact_uuid AND a.live = 1";

Result<void> ClaimSnapshotName(Session& session, const Instance& instance,
                               const std::string& name) {
  for (const Row& row :
       TRY(session.Query(fmt::format("SELECT a.uuid, a.state, n.name FROM {} WHERE n.lineage = ?",
                                     kLiveSnapshots),
                         LineageOf(instance)))) {
    if (row.Text(1) == "error") {
      TRY(DeleteArtifact(session, ArtifactId(row.Text(0))));
    } else if (row.Text(2) == name) {
      return Because(
          Reason::kNameInUse,
          InField("name",
                  Fail(Code::kConflict,
                       "{} already has a snapshot named {}; delete it, or choose another name",
                       instance.spec.name, name)));
    }
  }
  return {};
}

std::string RecordForRestore(Instance instance) {
  for (Interface& nic : instance.interfaces) nic.metadata.clear();
  return JsonText(Encoded(instance));
}

/// A series goes on over the quota, but larger and larger snapshots must not fill the nodes.
Result<void> CheckWithinTwiceTheQuota(Session& session, const Instance& instance,
                                      const Limits& limits, std::int64_t bytes) {
  constexpr auto kUnit = static_cast<std::int64_t>(kGigabyte);
  // A series below 1 GB is not worth reading all files of the namespace.
  if (!instance.snapshots || bytes < kUnit / instance.snapshots->keep) return {};
  const NamespaceId& owner = instance.spec.name_space;
  const auto quota_gb = TRY(QuotasOf(session, owner)).at("disk").Lowest();
  if (!quota_gb || *quota_gb > INT64_MAX / kUnit) return {};
  auto fits = CheckLimits(session, owner, limits, {{"disk", 0}}, bytes - *quota_gb * kUnit);
  if (fits || fits.error().code != Code::kNoCapacity) return fits;
  return Because(Reason::kQuotaExceeded,
                 Fail(Code::kNoCapacity,
                      "disk quota exceeded in namespace {}: with this snapshot, it would use more "
                      "than twice its {} GB",
                      owner, *quota_gb));
}

struct FileOfSnapshot {
  Blob blob;
  std::vector<std::string> holders;
};

void ListFields(FileOfSnapshot& file, auto field) {
  field("", file.blob);
  field("", file.holders,
        "(SELECT GROUP_CONCAT(node SEPARATOR ' ') FROM blob_locations WHERE blob_uuid = b.uuid)");
}

using FilesByUuid = std::map<std::string, FileOfSnapshot>;

/// Returns the blobs of the snapshots, with their bases.
Result<FilesByUuid> SelectFilesOf(Session& session, const Where& where) {
  FilesByUuid files;
  const auto add = [&](std::string_view join) -> Result<void> {
    const std::string from =
        fmt::format("{} JOIN artifact_versions v ON v.artifact_uuid = a.uuid JOIN {} WHERE {}",
                    kLiveSnapshots, join, where.sql);
    for (const auto& file : TRY(SelectRecords<FileOfSnapshot>(session, "b", from, where.values)))
      files.emplace(file.blob.uuid.value, file);
    return {};
  };
  TRY(add("blobs b ON b.uuid = v.blob_uuid"));
  if (std::ranges::any_of(files, [](const auto& one) { return one.second.blob.is_difference; }))
    TRY(add("blob_bases u ON u.blob_uuid = v.blob_uuid JOIN blobs b ON b.uuid = u.base_uuid"));
  return files;
}

Result<NamedSnapshot> ToNamedSnapshot(const Row& row, const FilesByUuid& files) {
  NamedSnapshot snapshot;
  snapshot.artifact = ArtifactId(row.Text(0));
  snapshot.name = row.Text(1);
  snapshot.state = row.Text(2);
  snapshot.error_message = row.Text(3);
  snapshot.created_at = row.Real(4);
  const json record = json::parse(row.Text(5), nullptr, /*allow_exceptions=*/false);
  TRY(DecodeInto(record, snapshot.instance, "the instance of a snapshot"));
  const json parts = json::parse(row.Text(6), nullptr, /*allow_exceptions=*/false);
  const auto take = [&snapshot](const FileOfSnapshot& file) -> const Blob& {
    for (const std::string& node : file.holders) snapshot.holders[file.blob.uuid].emplace(node);
    return file.blob;
  };
  for (const auto& part : parts.items()) {
    const auto file = files.find(TextAt(parts, part.key().c_str()));
    if (file == files.end()) continue;
    snapshot.parts[part.key()] = take(file->second);
    const auto base = files.find(file->second.blob.depends_on.value);
    if (base != files.end()) snapshot.bases[part.key()] = take(base->second);
  }
  snapshot.copied_bytes = row.Integer(7);
  snapshot.total_bytes = row.Integer(8);
  snapshot.transfer_bytes = row.Integer(9);
  snapshot.transfer_total_bytes = row.Integer(10);
  snapshot.position = row.Integer(11);
  snapshot.series = FromName<Series>(row.Text(13)).value_or(Series::kNone);
  if (!snapshot.is_in_series() && !row.Text(12).empty()) snapshot.series = Series::kLeft;
  return snapshot;
}

}  // namespace

Result<void> NamedSnapshotStore::Request(const Instance& instance, const std::string& name,
                                         const std::vector<std::string>& devices,
                                         const std::string& origin, Series series) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockForSnapshot(session, instance));
    if (series != Series::kCounted || !TRY(HasSeries(session, instance)))
      TRY(CheckHasQuotaLeft(session, instance.spec.name_space));
    TRY(ClaimSnapshotName(session, instance, name));
    Snapshot part;
    part.instance = instance.uuid;
    part.is_named = true;
    part.artifact = TRY(EnsureArtifact(
        session, instance.spec.name_space, "snapshot",
        fmt::format("sf://snapshots/{}/{}", LineageOf(instance), name), /*shared=*/false));
    json parts = json::object();
    json metadata = {{kOriginKey, origin}};
    for (const std::string& device : devices) {
      part.blob = BlobId(MakeUuid());
      part.device = device;
      TRY(InsertSnapshot(session, part, instance.node));
      parts[device] = part.blob.value;
      metadata[device] = "sf://blob/" + part.blob.value;
    }
    TRY(session.Execute("UPDATE artifacts SET max_versions = ?, metadata = ? WHERE uuid = ?",
                        devices.size(), metadata.dump(), part.artifact));
    const auto last = TRY(session.Query(
        "SELECT MAX(position) FROM named_snapshots WHERE lineage = ?", LineageOf(instance)));
    TRY(session.Execute(
        "INSERT INTO named_snapshots (artifact_uuid, lineage, name, instance_record, parts,"
        " position, scheduled_for, series, instance_name, instance_uuid)"
        " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        part.artifact, LineageOf(instance), name, RecordForRestore(instance), parts.dump(),
        last.at(0).Integer(0) + 1, series == Series::kNone ? InstanceId() : instance.uuid,
        ToString(series), instance.spec.name, instance.uuid));
    return events_.Add(
        session,
        {Action::kSnapshotRequested, instance.uuid, {{"snapshot", name}, {"devices", devices}}});
  });
}

Result<std::vector<NamedSnapshot>> NamedSnapshotStore::List(const Instance& instance) const {
  return Select({.lineages = {LineageOf(instance)}});
}

Result<std::vector<NamedSnapshot>> NamedSnapshotStore::Select(
    const NamedSnapshotFilter& filter) const {
  return database_.OnOneConnection<std::vector<NamedSnapshot>>(
      [&](Session& session) { return SelectNamedSnapshots(session, filter); });
}

Result<void> NamedSnapshotStore::Lock(const NamedSnapshot& snapshot) {
  TRY(LockRow(database_, kArtifactRows, snapshot.artifact));
  const auto rows = TRY(
      database_.Query("SELECT 1 FROM artifacts WHERE uuid = ? AND live = 1", snapshot.artifact));
  if (rows.empty()) return Fail(Code::kNotFound, "snapshot {} not found", snapshot.name);
  return {};
}

Result<std::vector<InstanceId>> NamedSnapshotStore::LineagesOf(
    const std::optional<NamespaceId>& owner, const std::string& ref) const {
  Where where;
  // Release 0.7.0 has left these columns empty.
  where.And(fmt::format("n.{} IN (?, '')", IsUuid(ref) ? "instance_uuid" : "instance_name"),
            std::optional(ref));
  where.And("LOCATE(?, n.instance_record) > 0", std::optional(JsonText(ref)));
  where.And("a.namespace = ?", owner);
  const std::string sql =
      fmt::format("SELECT DISTINCT n.lineage FROM {} WHERE {}", kLiveSnapshots, where.sql);
  std::vector<InstanceId> lineages;
  if (IsUuid(ref)) lineages.emplace_back(ref);
  for (const Row& row : TRY(database_.OnOneConnection<std::vector<Row>>(
           [&](Session& session) { return session.QueryBound(sql, where.values); })))
    lineages.emplace_back(row.Text(0));
  return lineages;
}

Result<ReplicaGoal> NamedSnapshotStore::ReadGoal() const {
  return database_.OnOneConnection<ReplicaGoal>(
      [this](Session& session) { return ReadReplicaGoal(session, copies_); });
}

Result<void> NamedSnapshotStore::NoteReplica(const BlobId& blob) {
  return TrimSeriesWith(database_, events_, blob, copies_);
}

Result<void> NamedSnapshotStore::RecordTransfer(const BlobId& part, std::int64_t bytes,
                                                std::int64_t total_bytes) {
  TRY(
      database_.Execute("UPDATE (SELECT uuid FROM blobs WHERE uuid = ?"
                        " UNION SELECT blob_uuid FROM blob_bases WHERE base_uuid = ?) p"
                        " JOIN artifact_versions v ON v.blob_uuid = p.uuid"
                        " JOIN named_snapshots n ON n.artifact_uuid = v.artifact_uuid"
                        " SET n.transfer_bytes = ?, n.transfer_total_bytes = ?",
                        part, part, bytes, total_bytes));
  return {};
}

Result<void> NamedSnapshotStore::CheckFits(const Instance& instance, std::int64_t bytes) const {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Limits limits = TRY(LockNamespace(session, instance.spec.name_space));
    const auto all = TRY(SelectNamedSnapshots(session, {.lineages = {LineageOf(instance)}}));
    if (SizeOfSeries(all) > 0 && all.back().series == Series::kCounted)
      return CheckWithinTwiceTheQuota(session, instance, limits, bytes);
    return CheckLimits(session, instance.spec.name_space, limits, {{"disk", 0}}, bytes);
  });
}

Result<std::int64_t> NamedSnapshotStore::Delete(const NamedSnapshot& snapshot,
                                                const InstanceId& instance) {
  return database_.Transaction<std::int64_t>([&](Session& session) -> Result<std::int64_t> {
    TRY(DeleteNamedSnapshot(session, events_, snapshot, instance));
    std::int64_t freed = 0;
    for (const auto* const files : {&snapshot.parts, &snapshot.bases}) {
      for (const auto& [device, blob] : *files) {
        if (!TRY(CountsForQuota(session, snapshot.instance.spec.name_space, blob.uuid)))
          freed += blob.size;
      }
    }
    return freed;
  });
}

Result<void> NamedSnapshotStore::Publish(const Instance& instance, const ArtifactId& artifact,
                                         const std::vector<BlobId>& parts, const NewEvent& event) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Limits limits = TRY(LockNamespace(session, instance.spec.name_space));
    // Earlier failures go, too, so that a rebuild does not take one for the last snapshot.
    TRY(session.Execute(
        "DELETE FROM snapshots WHERE instance_uuid = ? AND is_named AND NOT keeps_disks"
        " AND (artifact_uuid = ? OR state = 'error')",
        instance.uuid, artifact));
    // Only the first disk is ever shared, also if the owner has shared the artifact meanwhile.
    const auto changed = TRY(session.Execute(
        "UPDATE artifacts SET state = 'created', error_message = '', last_index = ?,"
        " shared_from = ?, version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6))"
        " WHERE uuid = ? AND live = 1 AND last_index = 0",
        parts.size(), parts.size(), artifact));
    if (changed == 0) return {};
    for (std::size_t i = 0; i < parts.size(); ++i) {
      TRY(
          session.Execute("INSERT INTO artifact_versions (artifact_uuid, version_index, blob_uuid)"
                          " VALUES (?, ?, ?)",
                          artifact, i + 1, parts[i]));
    }
    TRY(CheckSharesNoUserData(session, artifact, ArtifactChange::kNewVersion));
    TRY(AdvanceSeries(session, events_, instance, artifact, copies_, [&] {
      return CheckLimits(session, instance.spec.name_space, limits, {{"disk", 0}});
    }));
    return events_.Add(session, event);
  });
}

// The blobs are read last, so that a snapshot that is created has all of them.
Result<std::vector<NamedSnapshot>> SelectNamedSnapshots(Session& session,
                                                        const NamedSnapshotFilter& filter) {
  Where where;
  where.And("a.namespace = ?", filter.name_space);
  where.AndIn("n.lineage", filter.lineages);
  where.And("a.uuid = ?", filter.artifact);
  const std::string sql = fmt::format(
      "SELECT a.uuid, n.name, a.state, a.error_message, a.created_at,"
      " n.instance_record, n.parts,"
      " (SELECT MAX(bytes) FROM snapshots WHERE artifact_uuid = a.uuid),"
      " (SELECT MAX(total_bytes) FROM snapshots WHERE artifact_uuid = a.uuid),"
      " n.transfer_bytes, n.transfer_total_bytes, n.position, n.scheduled_for, n.series"
      " FROM {} WHERE {} ORDER BY {}a.created_at",
      kLiveSnapshots, where.sql, filter.lineages.is_all() ? "" : "n.position, ");
  const auto rows = TRY(session.QueryBound(sql, where.values));
  std::vector<NamedSnapshot> snapshots;
  if (rows.empty()) return snapshots;
  const FilesByUuid files = TRY(SelectFilesOf(session, where));
  for (const Row& row : rows) snapshots.push_back(TRY(ToNamedSnapshot(row, files)));
  return snapshots;
}

Result<void> DeleteNamedSnapshot(Session& session, EventStore& events,
                                 const NamedSnapshot& snapshot, const InstanceId& instance,
                                 std::int64_t keep) {
  if (!TRY(DeleteArtifact(session, snapshot.artifact))) return {};
  TRY(events.Add(session, {Action::kArtifactDeleted, snapshot.artifact}));
  NewEvent event{Action::kSnapshotDeleted, instance, {{"snapshot", snapshot.name}}};
  if (keep > 0) event.extra["keep"] = keep;
  return events.Add(session, event);
}

Result<void> CheckIsNoNamedSnapshot(Session& session, const ArtifactId& artifact) {
  const auto rows =
      TRY(session.Query("SELECT name FROM named_snapshots WHERE artifact_uuid = ?", artifact));
  if (rows.empty()) return {};
  return Fail(Code::kConflict,
              "the versions of artifact {} are the disks of the snapshot {}; it can only be "
              "deleted as a whole",
              artifact, rows[0].Text(0));
}

}  // namespace sf::store
