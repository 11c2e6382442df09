// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/named_snapshot_store.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "node/base/uuid.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/images/artifact_store.h"
#include "node/store/images/snapshot_store.h"
#include "node/store/select.h"
#include "node/types/error.h"
#include "node/types/image.h"

namespace sf::store {
namespace {

using nlohmann::json;

constexpr std::string_view kOfLineage =
    "named_snapshots n JOIN artifacts a ON a.uuid = n.artifact_uuid AND a.live = 1"
    " AND n.lineage = ?";

Result<void> ClaimSnapshotName(Session& session, const Instance& instance,
                               const std::string& name) {
  for (const Row& row :
       TRY(session.Query(fmt::format("SELECT a.uuid, a.state, n.name FROM {}", kOfLineage),
                         LineageOf(instance)))) {
    if (row.Text(1) == "error") {
      TRY(DeleteArtifact(session, ArtifactId(row.Text(0))));
    } else if (row.Text(2) == name) {
      return Because(
          Reason::kNameInUse,
          InField("name", Fail(Code::kConflict,
                               "{} has a snapshot {} already; delete it, or choose another name",
                               instance.spec.name, name)));
    }
  }
  return {};
}

/// A restore keeps the present metadata, which may be large.
std::string RecordForRestore(Instance instance) {
  instance.metadata.clear();
  for (Interface& nic : instance.interfaces) nic.metadata.clear();
  return Encoded(instance).dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace

Result<void> NamedSnapshotStore::Request(const Instance& instance, const std::string& name,
                                         const std::vector<std::string>& devices,
                                         const std::string& origin) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(LockForSnapshot(session, instance));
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
    TRY(session.Execute(
        "INSERT INTO named_snapshots (artifact_uuid, lineage, name, instance_record, parts)"
        " VALUES (?, ?, ?, ?, ?)",
        part.artifact, LineageOf(instance), name, RecordForRestore(instance), parts.dump()));
    return events_.Add(session, {.object_type = "instance",
                                 .object = instance.uuid.value,
                                 .message = fmt::format("snapshot {} requested", name),
                                 .extra = {{"devices", devices}}});
  });
}

// The blobs are read last, so that a snapshot that is created has all of them.
Result<std::vector<NamedSnapshot>> NamedSnapshotStore::List(const Instance& instance) const {
  const auto rows = TRY(database_.Query(
      fmt::format("SELECT a.uuid, n.name, a.state, a.error_message, a.created_at,"
                  " n.instance_record, n.parts,"
                  " (SELECT MAX(bytes) FROM snapshots WHERE artifact_uuid = a.uuid),"
                  " (SELECT MAX(total_bytes) FROM snapshots WHERE artifact_uuid = a.uuid)"
                  " FROM {} ORDER BY a.created_at",
                  kOfLineage),
      LineageOf(instance)));
  std::vector<NamedSnapshot> snapshots;
  if (rows.empty()) return snapshots;
  const auto blobs =
      TRY(SelectRecords<Blob>(database_, "b",
                              fmt::format("{} JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
                                          " JOIN blobs b ON b.uuid = v.blob_uuid",
                                          kOfLineage),
                              {LineageOf(instance).value}));
  for (const Row& row : rows) {
    NamedSnapshot& snapshot = snapshots.emplace_back();
    snapshot.artifact = ArtifactId(row.Text(0));
    snapshot.name = row.Text(1);
    snapshot.state = row.Text(2);
    snapshot.error_message = row.Text(3);
    snapshot.created_at = row.Real(4);
    TRY(DecodeInto(json::parse(row.Text(5), nullptr, /*allow_exceptions=*/false), snapshot.instance,
                   "the instance of a snapshot"));
    const json parts = json::parse(row.Text(6), nullptr, /*allow_exceptions=*/false);
    for (const auto& part : parts.items()) {
      const auto blob = std::ranges::find_if(
          blobs, [&part](const Blob& one) { return part.value() == json(one.uuid.value); });
      if (blob != blobs.end()) snapshot.parts[part.key()] = *blob;
    }
    snapshot.copied_bytes = row.Integer(7);
    snapshot.total_bytes = row.Integer(8);
  }
  return snapshots;
}

Result<void> NamedSnapshotStore::Publish(const Instance& instance, const ArtifactId& artifact,
                                         const std::vector<BlobId>& parts, const Event& event) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Limits limits = TRY(LockNamespace(session, instance.spec.name_space));
    // Earlier failures go, too, so that a rebuild does not take one for the last snapshot.
    TRY(session.Execute(
        "DELETE FROM snapshots WHERE instance_uuid = ? AND is_named AND NOT keeps_disks"
        " AND (artifact_uuid = ? OR state = 'error')",
        instance.uuid, artifact));
    const auto changed = TRY(session.Execute(
        "UPDATE artifacts SET state = 'created', error_message = '', last_index = ?,"
        " version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6))"
        " WHERE uuid = ? AND live = 1 AND last_index = 0",
        parts.size(), artifact));
    if (changed == 0) return {};
    for (std::size_t i = 0; i < parts.size(); ++i) {
      TRY(
          session.Execute("INSERT INTO artifact_versions (artifact_uuid, version_index, blob_uuid)"
                          " VALUES (?, ?, ?)",
                          artifact, i + 1, parts[i]));
    }
    TRY(CheckLimits(session, instance.spec.name_space, limits, {{"disk", 0}}));  // They count now.
    return events_.Add(session, event);
  });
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
