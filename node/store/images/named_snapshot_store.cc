// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/named_snapshot_store.h"

#include <algorithm>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>

#include "node/base/json_text.h"
#include "node/base/uuid.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/images/artifact_store.h"
#include "node/store/images/snapshot_store.h"
#include "node/store/instances/instance_store.h"
#include "node/store/select.h"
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

/// This key in the record of an instance is NamedSnapshot::has_last_ways_in.
constexpr const char* kHasLastWaysIn = "has_last_ways_in";

std::string RecordForRestore(Instance instance, bool has_last_ways_in = false) {
  for (Interface& nic : instance.interfaces) nic.metadata.clear();
  json record = Encoded(instance);
  if (has_last_ways_in) record[kHasLastWaysIn] = true;
  return record.dump(-1, ' ', false, json::error_handler_t::replace);
}

/// Returns the `last` interface that is `recorded`, or else the one that has taken its position.
Interface HeirOf(const Interface& recorded, const std::vector<Interface>& all_recorded,
                 const std::vector<Interface>& last) {
  const auto is_same = [](const Interface& one, const Interface& other) {
    return one.network == other.network && one.mac == other.mac;
  };
  auto heir = std::ranges::find_if(last, std::bind_front(is_same, recorded));
  if (heir != last.end()) return *heir;
  heir = std::ranges::find(last, recorded.order, &Interface::order);
  if (heir == last.end() || std::ranges::any_of(all_recorded, std::bind_front(is_same, *heir)))
    return {};
  return *heir;
}

void CopyWaysIn(const Interface& ways, Interface& recorded) {
  recorded.published = ways.published;
  recorded.floating = ways.floating;
  recorded.open_ports = ways.open_ports;
  recorded.floating_from = ways.floating_from;
}

/// Without `last`, the snapshots keep their ways in, but these no longer count as the last ones.
Result<void> RecordWaysIn(Session& session, const InstanceId& lineage,
                          const std::optional<std::vector<Interface>>& last) {
  for (const Row& row : TRY(session.Query(
           "SELECT artifact_uuid, instance_record FROM named_snapshots WHERE lineage = ?",
           lineage))) {
    auto recorded = Decoded<Instance>(json::parse(row.Text(1), nullptr, /*allow_exceptions=*/false),
                                      "the instance of a snapshot");
    if (!recorded) continue;  // A damaged snapshot must not keep its instance from being deleted.
    for (Interface& nic : recorded->interfaces) {
      if (last) CopyWaysIn(HeirOf(nic, recorded->interfaces, *last), nic);
    }
    TRY(session.Execute("UPDATE named_snapshots SET instance_record = ? WHERE artifact_uuid = ?",
                        RecordForRestore(*std::move(recorded), last.has_value()), row.Text(0)));
  }
  return {};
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

Result<std::vector<NamedSnapshot>> NamedSnapshotStore::List(const Instance& instance) const {
  return Select({.lineage = LineageOf(instance)});
}

// The blobs are read last, so that a snapshot that is created has all of them.
Result<std::vector<NamedSnapshot>> NamedSnapshotStore::Select(
    const NamedSnapshotFilter& filter) const {
  Where where;
  where.And("a.namespace = ?", filter.name_space);
  where.And("n.lineage = ?", filter.lineage);
  where.And("a.uuid = ?", filter.artifact);
  const std::string sql = fmt::format(
      "SELECT a.uuid, n.name, a.state, a.error_message, a.created_at,"
      " n.instance_record, n.parts,"
      " (SELECT MAX(bytes) FROM snapshots WHERE artifact_uuid = a.uuid),"
      " (SELECT MAX(total_bytes) FROM snapshots WHERE artifact_uuid = a.uuid),"
      " n.transfer_bytes, n.transfer_total_bytes"
      " FROM {} WHERE {} ORDER BY a.created_at",
      kLiveSnapshots, where.sql);
  const auto rows = TRY(database_.OnOneConnection<std::vector<Row>>(
      [&](Session& session) { return session.QueryBound(sql, where.values); }));
  std::vector<NamedSnapshot> snapshots;
  if (rows.empty()) return snapshots;
  const std::string with_blobs = fmt::format(
      "{} JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
      " JOIN blobs b ON b.uuid = v.blob_uuid WHERE {}",
      kLiveSnapshots, where.sql);
  std::map<std::string, Blob> blobs;
  for (const Blob& blob : TRY(SelectRecords<Blob>(database_, "b", with_blobs, where.values)))
    blobs.emplace(blob.uuid.value, blob);
  for (const Row& row : rows) {
    NamedSnapshot& snapshot = snapshots.emplace_back();
    snapshot.artifact = ArtifactId(row.Text(0));
    snapshot.name = row.Text(1);
    snapshot.state = row.Text(2);
    snapshot.error_message = row.Text(3);
    snapshot.created_at = row.Real(4);
    const json record = json::parse(row.Text(5), nullptr, /*allow_exceptions=*/false);
    TRY(DecodeInto(record, snapshot.instance, "the instance of a snapshot"));
    snapshot.has_last_ways_in = record.contains(kHasLastWaysIn);
    const json parts = json::parse(row.Text(6), nullptr, /*allow_exceptions=*/false);
    for (const auto& part : parts.items()) {
      const auto blob = blobs.find(TextAt(parts, part.key().c_str()));
      if (blob != blobs.end()) snapshot.parts[part.key()] = blob->second;
    }
    snapshot.copied_bytes = row.Integer(7);
    snapshot.total_bytes = row.Integer(8);
    snapshot.transfer_bytes = row.Integer(9);
    snapshot.transfer_total_bytes = row.Integer(10);
  }
  return snapshots;
}

// It writes the rows, because a replicated database does not replicate locks.
Result<void> NamedSnapshotStore::LockLineage(const NamedSnapshot& snapshot) {
  TRY(database_.Execute(
      fmt::format("UPDATE {} SET a.version = a.version + 1 WHERE n.lineage = ?", kLiveSnapshots),
      LineageOf(snapshot.instance)));
  const auto rows = TRY(
      database_.Query("SELECT 1 FROM artifacts WHERE uuid = ? AND live = 1", snapshot.artifact));
  if (rows.empty()) return Fail(Code::kNotFound, "snapshot {} not found", snapshot.name);
  return {};
}

Result<void> NamedSnapshotStore::ForgetLastWaysIn(const NamedSnapshot& snapshot) {
  return database_.Transaction<void>([&](Session& session) {
    return RecordWaysIn(session, LineageOf(snapshot.instance), std::nullopt);
  });
}

Result<void> NamedSnapshotStore::RecordTransfer(const BlobId& part, std::int64_t bytes,
                                                std::int64_t total_bytes) {
  TRY(database_.Execute(
      "UPDATE named_snapshots n JOIN artifact_versions v ON v.artifact_uuid = n.artifact_uuid"
      " SET n.transfer_bytes = ?, n.transfer_total_bytes = ? WHERE v.blob_uuid = ?",
      bytes, total_bytes, part));
  return {};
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

Result<void> CopyWaysInToSnapshots(Session& session, const InstanceId& instance) {
  for (Instance& last : TRY(SelectInstances(session, {.uuid = instance}))) {
    std::erase_if(last.interfaces, [](const Interface& nic) { return nic.state == "deleted"; });
    // An instance that is replaced has already passed its interfaces on.
    if (!last.interfaces.empty()) TRY(RecordWaysIn(session, LineageOf(last), last.interfaces));
  }
  return {};
}

}  // namespace sf::store
