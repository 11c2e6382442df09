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
#include "node/store/images/snapshot_series.h"
#include "node/store/images/snapshot_store.h"
#include "node/store/instances/instance_store.h"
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

/// Lets `edit` change the instance that each snapshot has recorded.
Result<void> EditRecords(Session& session, const InstanceId& lineage,
                         const std::function<void(Instance&, bool& has_last_ways_in)>& edit) {
  for (const Row& row : TRY(session.Query(
           "SELECT artifact_uuid, instance_record FROM named_snapshots WHERE lineage = ?",
           lineage))) {
    const json record = json::parse(row.Text(1), nullptr, /*allow_exceptions=*/false);
    auto recorded = Decoded<Instance>(record, "the instance of a snapshot");
    if (!recorded) continue;  // A damaged snapshot must not keep its instance from being deleted.
    bool has_last_ways_in = record.contains(kHasLastWaysIn);
    edit(*recorded, has_last_ways_in);
    const std::string text = RecordForRestore(*std::move(recorded), has_last_ways_in);
    if (text == row.Text(1)) continue;
    TRY(session.Execute("UPDATE named_snapshots SET instance_record = ? WHERE artifact_uuid = ?",
                        text, row.Text(0)));
  }
  return {};
}

using BlobsByUuid = std::map<std::string, Blob>;

/// Returns the blobs of the snapshots, with their bases.
Result<BlobsByUuid> SelectBlobsOf(Session& session, const Where& where) {
  BlobsByUuid blobs;
  const auto add = [&](std::string_view join) -> Result<void> {
    const std::string from =
        fmt::format("{} JOIN artifact_versions v ON v.artifact_uuid = a.uuid JOIN {} WHERE {}",
                    kLiveSnapshots, join, where.sql);
    for (const Blob& blob : TRY(SelectRecords<Blob>(session, "b", from, where.values)))
      blobs.emplace(blob.uuid.value, blob);
    return {};
  };
  TRY(add("blobs b ON b.uuid = v.blob_uuid"));
  if (std::ranges::any_of(blobs, [](const auto& one) { return one.second.is_difference; }))
    TRY(add("blob_bases u ON u.blob_uuid = v.blob_uuid JOIN blobs b ON b.uuid = u.base_uuid"));
  return blobs;
}

Result<NamedSnapshot> ToNamedSnapshot(const Row& row, const BlobsByUuid& blobs) {
  NamedSnapshot snapshot;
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
    if (blob == blobs.end()) continue;
    snapshot.parts[part.key()] = blob->second;
    const auto base = blobs.find(blob->second.depends_on.value);
    if (base != blobs.end()) snapshot.bases[part.key()] = base->second;
  }
  snapshot.copied_bytes = row.Integer(7);
  snapshot.total_bytes = row.Integer(8);
  snapshot.transfer_bytes = row.Integer(9);
  snapshot.transfer_total_bytes = row.Integer(10);
  snapshot.position = row.Integer(11);
  snapshot.is_scheduled = !row.Text(12).empty();
  snapshot.series = FromName<Series>(row.Text(13)).value_or(Series::kNone);
  return snapshot;
}

}  // namespace

Result<void> NamedSnapshotStore::Request(const Instance& instance, const std::string& name,
                                         const std::vector<std::string>& devices,
                                         const std::string& origin, Series series) {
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
    const auto last = TRY(session.Query(
        "SELECT MAX(position) FROM named_snapshots WHERE lineage = ?", LineageOf(instance)));
    TRY(session.Execute(
        "INSERT INTO named_snapshots (artifact_uuid, lineage, name, instance_record, parts,"
        " position, scheduled_for, series) VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
        part.artifact, LineageOf(instance), name, RecordForRestore(instance), parts.dump(),
        last.at(0).Integer(0) + 1, series == Series::kNone ? InstanceId() : instance.uuid,
        ToString(series)));
    return events_.Add(
        session,
        {Action::kSnapshotRequested, instance.uuid, {{"snapshot", name}, {"devices", devices}}});
  });
}

Result<std::vector<NamedSnapshot>> NamedSnapshotStore::List(const Instance& instance) const {
  return Select({.lineage = LineageOf(instance)});
}

Result<std::vector<NamedSnapshot>> NamedSnapshotStore::Select(
    const NamedSnapshotFilter& filter) const {
  return database_.OnOneConnection<std::vector<NamedSnapshot>>(
      [&](Session& session) { return SelectNamedSnapshots(session, filter); });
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
    return EditRecords(
        session, LineageOf(snapshot.instance),
        [](Instance& /*recorded*/, bool& has_last_ways_in) { has_last_ways_in = false; });
  });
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

Result<void> NamedSnapshotStore::CheckFits(const Instance& instance, std::int64_t bytes,
                                           const std::vector<BlobId>& bases) const {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Limits limits = TRY(LockNamespace(session, instance.spec.name_space));
    if (!limits.contains("disk")) return {};
    const auto all = TRY(SelectNamedSnapshots(session, {.lineage = LineageOf(instance)}));
    std::int64_t freed = 0;
    if (instance.snapshots && !all.empty() && all.back().is_scheduled)
      freed = BytesFreedBy(DisplacedFrom(all, instance.snapshots->keep), all, bases);
    return CheckLimits(session, instance.spec.name_space, limits, {{"disk", 0}}, bytes - freed);
  });
}

Result<std::int64_t> NamedSnapshotStore::Delete(const NamedSnapshot& snapshot,
                                                const InstanceId& instance) {
  return database_.Transaction<std::int64_t>([&](Session& session) -> Result<std::int64_t> {
    TRY(DeleteNamedSnapshot(session, events_, snapshot, instance));
    std::vector<BlobId> kept;
    for (const auto& [blob, size] : TRY(CountedFiles(session, snapshot.instance.spec.name_space)))
      kept.push_back(blob);
    return BytesFreedBy({snapshot}, {}, kept);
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
    TRY(AdvanceSeries(session, events_, instance, artifact));
    TRY(CheckLimits(session, instance.spec.name_space, limits, {{"disk", 0}}));  // They count now.
    return events_.Add(session, event);
  });
}

// The blobs are read last, so that a snapshot that is created has all of them.
Result<std::vector<NamedSnapshot>> SelectNamedSnapshots(Session& session,
                                                        const NamedSnapshotFilter& filter) {
  Where where;
  where.And("a.namespace = ?", filter.name_space);
  where.And("n.lineage = ?", filter.lineage);
  where.And("a.uuid = ?", filter.artifact);
  const std::string sql = fmt::format(
      "SELECT a.uuid, n.name, a.state, a.error_message, a.created_at,"
      " n.instance_record, n.parts,"
      " (SELECT MAX(bytes) FROM snapshots WHERE artifact_uuid = a.uuid),"
      " (SELECT MAX(total_bytes) FROM snapshots WHERE artifact_uuid = a.uuid),"
      " n.transfer_bytes, n.transfer_total_bytes, n.position, n.scheduled_for, n.series"
      " FROM {} WHERE {} ORDER BY {}a.created_at",
      kLiveSnapshots, where.sql, filter.lineage ? "n.position, " : "");
  const auto rows = TRY(session.QueryBound(sql, where.values));
  std::vector<NamedSnapshot> snapshots;
  if (rows.empty()) return snapshots;
  const BlobsByUuid blobs = TRY(SelectBlobsOf(session, where));
  for (const Row& row : rows) snapshots.push_back(TRY(ToNamedSnapshot(row, blobs)));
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

Result<void> NoteEndInSnapshots(Session& session, const InstanceId& instance) {
  for (Instance& last : TRY(SelectInstances(session, {.uuid = instance}))) {
    std::erase_if(last.interfaces, [](const Interface& nic) { return nic.state == "deleted"; });
    if (last.snapshots) last.snapshots->due_at = 0;  // It begins anew if the instance returns.
    bool has_snapshots = false;
    TRY(EditRecords(session, LineageOf(last), [&](Instance& recorded, bool& has_last_ways_in) {
      has_snapshots = true;
      recorded.snapshots = last.snapshots;
      // An instance that is replaced has already passed its interfaces on.
      if (last.interfaces.empty()) return;
      for (Interface& nic : recorded.interfaces)
        CopyWaysIn(HeirOf(nic, recorded.interfaces, last.interfaces), nic);
      has_last_ways_in = true;
    }));
    if (has_snapshots) TRY(KeepLastOfSeries(session, last));
  }
  return {};
}

}  // namespace sf::store
