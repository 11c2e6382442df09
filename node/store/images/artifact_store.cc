// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/artifact_store.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "node/base/uuid.h"
#include "node/store/access/leftovers.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/event_store.h"
#include "node/store/images/named_snapshot_store.h"
#include "node/store/key_ranges.h"
#include "node/store/metadata.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

using nlohmann::json;

/// Fills in the instances of `reader` that use each version. Others may use the same image.
Result<void> AddUsers(Session& session, const NamespaceScope& reader,
                      std::vector<Artifact>& artifacts) {
  constexpr std::size_t kMaxNamedBlobs = 16;
  auto versions = artifacts | std::views::transform(&Artifact::versions) | std::views::join;
  std::vector<BlobId> blobs;
  for (const ArtifactVersion& version : versions) blobs.push_back(version.blob.uuid);
  if (blobs.empty()) return {};
  Where where;
  where.And("i.state <> 'deleted'");
  where.AndIn("i.namespace", reader);
  // With their UUIDs, the optimiser sees whether the blobs or the reader have fewer instances.
  if (blobs.size() <= kMaxNamedBlobs) where.And(AnyOf("d.blob_uuid", blobs, where.values));
  std::map<std::string, std::set<std::string>> users;
  for (const Row& row :
       TRY(session.QueryBound("SELECT d.blob_uuid, i.uuid FROM instance_disks d"
                              " JOIN instances i ON i.uuid = d.instance_uuid WHERE " +
                                  where.sql,
                              where.values)))
    users[row.Text(0)].insert(row.Text(1));
  for (ArtifactVersion& version : versions)
    version.instances.assign_range(users[version.blob.uuid.value]);
  return {};
}

/// A condition on the artifact `a`.
Where ToCondition(const ArtifactFilter& filter) {
  Where where;
  if (filter.visible_to.is_none()) where.And("FALSE");
  // In this form, it is a few ranges of the key by_sharing_and_type.
  if (!filter.visible_to.is_all()) {
    std::string owners = InScope("a.namespace", filter.visible_to, where.values);
    if (filter.without_own_snapshots) owners += " AND a.type <> 'snapshot'";
    if (!filter.parent.empty()) {
      owners += " OR (a.namespace = ? AND a.shared_with_children)";
      where.values.emplace_back(filter.parent.value);
    }
    where.And(fmt::format("(a.shared = 1 OR (a.shared = 0 AND ({})))", owners));
  }
  if (!filter.uuid) where.And("a.live = 1");
  where.And("a.uuid = ?", filter.uuid);
  where.And("a.namespace = ?", filter.owner);
  where.And("a.type = ?", filter.type);
  where.And("a.url_hash = SHA2(?, 256)", filter.source_url);
  where.And("a.source_url LIKE ?", filter.url_pattern);
  where.And(
      "EXISTS (SELECT 1 FROM artifact_versions h JOIN blob_locations l"
      " ON l.blob_uuid = h.blob_uuid WHERE h.artifact_uuid = a.uuid AND l.node = ?)",
      filter.on);
  return where;
}

Result<ArtifactVersion> ToVersion(const Row& row) {
  ArtifactVersion version;
  version.index = row.Integer(1);
  version.references = row.Integer(2);
  version.blob = TRY(ReadRecord<Blob>(row, 3));
  return version;
}

Result<std::vector<Artifact>> SelectArtifacts(Session& session, const ArtifactFilter& filter) {
  const Where where = ToCondition(filter);
  auto artifacts = TRY(SelectRecords<Artifact>(
      session, "a", "artifacts a WHERE " + where.sql + " ORDER BY a.created_at, a.uuid",
      where.values));
  std::vector<Parameter> values;
  const std::string references =
      filter.with_users ? ReferencesToBlob(filter.visible_to, values) : "0";
  values.insert(values.end(), where.values.begin(), where.values.end());
  const auto versions = TRY(session.QueryBound(
      fmt::format("SELECT v.artifact_uuid, v.version_index, {}, {} FROM artifacts a"
                  " STRAIGHT_JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
                  " STRAIGHT_JOIN blobs b ON b.uuid = v.blob_uuid"
                  " WHERE {} ORDER BY v.artifact_uuid, v.version_index",
                  references, ColumnsOf<Blob>("b"), where.sql),
      values));
  std::map<std::string_view, Artifact*> by_uuid;
  for (Artifact& artifact : artifacts) by_uuid[artifact.uuid.value] = &artifact;
  for (const Row& row : versions) {
    const auto found = by_uuid.find(row.Text(0));
    if (found != by_uuid.end()) found->second->versions.push_back(TRY(ToVersion(row)));
  }
  for (Artifact& artifact : artifacts) {
    if (!filter.visible_to.Contains(artifact.name_space)) artifact.HideUnsharedVersions();
  }
  if (filter.with_users) TRY(AddUsers(session, filter.visible_to, artifacts));
  return artifacts;
}

/// Finds or creates the blob with this content. The digest's UNIQUE key makes it one row. The row
/// is locked and counts as just used, so Reap() keeps it until something refers to it.
Result<std::string> EnsureBlob(Session& session, const Blob& blob) {
  TRY(session.Execute(
      "INSERT INTO blobs (uuid, sha256, sha512, size, fetched_size, virtual_size, source_format,"
      " fetched_at, last_used) VALUES (?, ?, ?, ?, ?, ?, ?, ?, UNIX_TIMESTAMP(NOW(6)))"
      " ON DUPLICATE KEY UPDATE last_used = VALUES(last_used),"
      " virtual_size = GREATEST(virtual_size, VALUES(virtual_size))",
      MakeUuid(), blob.sha256, blob.sha512, blob.size, blob.fetched_size, blob.virtual_size,
      blob.source_format, blob.fetched_at));
  const auto made = TRY(session.Query("SELECT uuid FROM blobs WHERE sha256 = ?", blob.sha256));
  if (made.empty()) return Fail(Code::kInternal, "the blob {} was not stored", blob.sha256);
  return made[0].Text(0);
}

Result<void> CheckMayKeepFile(Session& session, const std::string& artifact, std::int64_t bytes) {
  const Row owner =
      TRY(session.Query("SELECT namespace FROM artifacts WHERE uuid = ?", artifact)).at(0);
  TRY(RoomFor(session, NamespaceId(owner.Text(0)), Leftover::kFetchedFiles, bytes));
  return {};
}

// A stored blob with the same digest gets no location, because the cached file has other bytes.
Result<void> RecordCached(Session& session, const std::string& blob_uuid,
                          const BlobLocation& file) {
  TRY(session.Execute(
      "INSERT INTO blob_locations (blob_uuid, node, bytes, file_sha256)"
      " SELECT uuid, ?, ?, ? FROM blobs WHERE uuid = ? AND NOT `stored`"
      " ON DUPLICATE KEY UPDATE bytes = VALUES(bytes), file_sha256 = VALUES(file_sha256)",
      file.node, file.bytes, file.file_sha256, blob_uuid));
  return {};
}

}  // namespace

std::string ReferencesToBlob(const NamespaceScope& reader, std::vector<Parameter>& values) {
  const auto visible = [&] {
    return " artifact_versions r STRAIGHT_JOIN artifacts l ON l.uuid = r.artifact_uuid"
           " AND ((l.shared AND r.version_index >= l.shared_from) OR " +
           InScope("l.namespace", reader, values) + ")";
  };
  std::string sql =
      "(SELECT COUNT(*) FROM" + visible() + " WHERE r.blob_uuid = b.uuid AND l.live = 1)";
  sql += " + (SELECT COUNT(*) FROM blob_bases t WHERE t.base_uuid = b.uuid";
  if (!reader.is_all()) sql += " AND t.blob_uuid IN (SELECT r.blob_uuid FROM" + visible() + ")";
  return sql + ")";
}

Result<ArtifactId> EnsureArtifact(Session& session, const NamespaceId& name_space,
                                  std::string_view type, const std::string& url, bool shared) {
  constexpr std::string_view kFind =
      "SELECT uuid, state FROM artifacts"
      " WHERE namespace = ? AND type = ? AND url_hash = SHA2(?, 256) AND live = 1";
  auto rows = TRY(session.Query(kFind, name_space, type, url));
  if (rows.empty()) {
    // Another node may have created the same artifact since the first query. Not INSERT IGNORE,
    // which would also truncate a URL that is too long.
    TRY(session.Execute(
        "INSERT INTO artifacts (uuid, namespace, type, source_url, url_hash, state,"
        " error_message, shared, max_versions, metadata, created_at, updated_at)"
        " VALUES (?, ?, ?, ?, SHA2(?, 256), 'initial', '', ?, 3, '{}',"
        " UNIX_TIMESTAMP(NOW(6)), UNIX_TIMESTAMP(NOW(6))) ON DUPLICATE KEY UPDATE uuid = uuid",
        MakeUuid(), name_space, type, url, url, shared ? 1 : 0));
    rows = TRY(session.Query(kFind, name_space, type, url));
  }
  if (rows.empty()) return Fail(Code::kInternal, "the artifact of {} was not stored", url);
  if (rows[0].Text(1) == "error") {
    TRY(
        session.Execute("UPDATE artifacts SET state = 'initial', error_message = '',"
                        " fetched_bytes = 0, total_bytes = 0, version = version + 1"
                        " WHERE uuid = ? AND state = 'error'",
                        rows[0].Text(0)));
  }
  return ArtifactId(rows[0].Text(0));
}

Result<bool> DeleteArtifact(Session& session, const ArtifactId& id) {
  const auto changed = TRY(session.Execute(
      "UPDATE artifacts SET state = 'deleted', live = NULL, fetch_node = '',"
      " version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ? AND live = 1",
      id));
  if (changed == 0) return false;
  TRY(DropLargeMetadata(session, kArtifactMetadata, id.value));
  // Its blobs stay for an hour from now, unless a node needs their space: see deleted_blobs.h.
  TRY(
      session.Execute("UPDATE blobs b JOIN artifact_versions v ON v.blob_uuid = b.uuid"
                      " JOIN artifacts a ON a.uuid = v.artifact_uuid"
                      " SET b.last_used = a.updated_at WHERE a.uuid = ?",
                      id));
  return true;
}

Result<Artifact> ArtifactStore::Request(const NamespaceId& name_space, const std::string& url,
                                        bool shared, const NodeId& node, Freshness freshness) {
  const ArtifactId id =
      TRY(database_.Transaction<ArtifactId>([&](Session& session) -> Result<ArtifactId> {
        TRY(LockNamespace(session, name_space));
        const ArtifactId made = TRY(EnsureArtifact(session, name_space, "image", url, shared));
        if (shared) TRY(SetShared(session, made, true));
        if (freshness == Freshness::kAskSource) {
          TRY(session.Execute(
              "UPDATE artifacts SET refresh_asked_us = UNIX_TIMESTAMP(NOW(6)) * 1000000"
              " WHERE uuid = ?",
              made));
        }
        const auto changed = TRY(session.Execute(
            "UPDATE artifacts SET fetch_node = ?, version = version + 1,"
            " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ? AND fetch_node <> ?",
            node, made, node));
        if (changed == 0) return made;
        TRY(events_.Add(session, {Action::kFetchRequested, made}));
        return made;
      }));
  return Find(id);
}

Result<bool> ArtifactStore::MoveRequests(const std::vector<NodeId>& from, const NodeId& node) {
  if (from.empty()) return false;
  std::vector<Parameter> values;
  values.emplace_back(node.value);
  const std::string statement =
      "UPDATE artifacts SET fetch_node = ?, version = version + 1,"
      " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE " +
      AnyOf("fetch_node", from, values);
  return database_.OnOneConnection<bool>([&](Session& session) -> Result<bool> {
    return TRY(session.ExecuteBound(statement, values)) > 0;
  });
}

Result<std::vector<Artifact>> ArtifactStore::List(const ArtifactFilter& filter) const {
  return database_.OnOneConnection<std::vector<Artifact>>(
      [&](Session& session) { return SelectArtifacts(session, filter); });
}

Result<Artifact> ArtifactStore::Find(const ArtifactId& id) const {
  auto found = TRY(List({.uuid = id}));
  if (found.empty()) return Fail(Code::kNotFound, "artifact {} not found", id);
  return std::move(found.front());
}

Result<std::set<std::string>> ArtifactStore::DigestsUsedOn(const NodeId& node) const {
  const auto rows = TRY(database_.Query(
      "SELECT DISTINCT b.sha256 FROM blobs b JOIN instance_disks d ON d.blob_uuid = b.uuid"
      " JOIN instances i ON i.uuid = d.instance_uuid"
      " WHERE i.node = ? AND i.state <> 'deleted'"
      " UNION SELECT b.sha256 FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
      " JOIN blobs b ON b.uuid = v.blob_uuid"
      " WHERE a.live = 1 AND a.source_url LIKE 'sf://%' AND NOT b.stored",
      node));
  std::set<std::string> digests;
  for (const Row& row : rows) digests.insert(row.Text(0));
  return digests;
}

Result<std::vector<std::string>> ArtifactStore::LiveOf(Session& session, const std::string& url,
                                                       const NamespaceScope& among) const {
  const auto rows =
      TRY(session.Query("SELECT uuid, namespace FROM artifacts WHERE type = 'image'"
                        " AND url_hash = SHA2(?, 256) AND live = 1"
                        " ORDER BY uuid FOR UPDATE",
                        url));
  std::vector<std::string> uuids;
  uuids.reserve(rows.size());
  for (const Row& row : rows) {
    if (among.Contains(NamespaceId(row.Text(1)))) uuids.push_back(row.Text(0));
  }
  return uuids;
}

Result<void> ArtifactStore::RecordProgress(const std::string& url, std::int64_t done,
                                           std::int64_t total, bool with_event, const NodeId& from,
                                           const NamespaceScope& among) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const std::string& uuid : TRY(LiveOf(session, url, among))) {
      TRY(session.Execute("UPDATE artifacts SET fetched_bytes = ?, total_bytes = ? WHERE uuid = ?",
                          done, total, uuid));
      if (!with_event) continue;
      TRY(events_.Add(session, {from.empty() ? Action::kFetchProgressed : Action::kFetchCopying,
                                ArtifactId(uuid),
                                {{"bytes", done}, {"total_bytes", total}, {"node", from.value}}}));
    }
    return {};
  });
}

Result<std::vector<std::string>> ArtifactStore::AddVersion(Session& session,
                                                           const std::string& artifact,
                                                           const std::string& blob, bool is_given) {
  TRY(session.Execute("UPDATE artifacts SET last_index = last_index + 1 WHERE uuid = ?", artifact));
  TRY(
      session.Execute("INSERT INTO artifact_versions (artifact_uuid, version_index, blob_uuid,"
                      " created_at, is_given) SELECT uuid, last_index, ?, UNIX_TIMESTAMP(NOW(6)), ?"
                      " FROM artifacts WHERE uuid = ?",
                      blob, is_given, artifact));
  return DropOldVersions(session, artifact);
}

// Counts the newer versions, because deleted versions leave gaps in the indices.
Result<std::vector<std::string>> ArtifactStore::DropOldVersions(Session& session,
                                                                const std::string& artifact) {
  const auto versions = TRY(session.Query(
      "SELECT v.version_index, v.blob_uuid, a.source_url, a.max_versions FROM artifact_versions v"
      " JOIN artifacts a ON a.uuid = v.artifact_uuid WHERE a.uuid = ? ORDER BY v.version_index "
      "DESC",
      artifact));
  std::vector<std::string> dropped;
  for (std::int64_t newer = 0; const Row& version : versions) {
    if (newer++ < version.Integer(3)) continue;
    TRY(session.Execute(
        "DELETE FROM artifact_versions WHERE artifact_uuid = ? AND version_index = ?", artifact,
        version.Integer(0)));
    dropped.push_back(fmt::format("version {} of {} is deleted, because max_versions is {}",
                                  version.Integer(0), version.Text(2), version.Integer(3)));
    TRY(events_.Add(session, {Action::kVersionDisplaced,
                              ArtifactId(artifact),
                              {{"reason", dropped.back()}, {"blob_uuid", version.Text(1)}}}));
  }
  return dropped;
}

Result<void> ArtifactStore::RecordFetched(const std::string& url, const Blob& blob,
                                          const std::string& note,
                                          const std::optional<BlobLocation>& cached,
                                          const Refresh& refresh, const NamespaceScope& among) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const std::string blob_uuid = TRY(EnsureBlob(session, blob));
    if (cached) TRY(RecordCached(session, blob_uuid, *cached));
    for (const std::string& uuid : TRY(LiveOf(session, url, among))) {
      const auto newest =
          TRY(session.Query("SELECT blob_uuid FROM artifact_versions WHERE artifact_uuid = ?"
                            " ORDER BY version_index DESC LIMIT 1",
                            uuid));
      const bool changed = newest.empty() || newest[0].Text(0) != blob_uuid;
      if (changed && blob.virtual_size == 0) {
        const auto kept = CheckMayKeepFile(session, uuid, blob.size);
        if (!kept && kept.error().code != Code::kNoCapacity) return kept;
        if (!kept) {
          TRY(FailFetch(session, uuid, kept.error().message));
          continue;
        }
      }
      if (changed) TRY(AddVersion(session, uuid, blob_uuid, /*is_given=*/false));
      TRY(session.Execute(
          "UPDATE artifacts SET state = 'created', fetched_bytes = ?, total_bytes = ?,"
          " error_message = IF(refresh_asked_us > 0, ?, ''),"
          " refresh_asked_us = IF(refresh_asked_us > ?, refresh_asked_us, 0),"
          " fetch_node = IF(refresh_asked_us > 0, fetch_node, ''),"
          " version = version + 1, updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ?",
          blob.fetched_size, blob.fetched_size, Storable(refresh.error), refresh.asked_us, uuid));
      if (changed || !note.empty()) {
        TRY(events_.Add(session, {Action::kFetchCompleted,
                                  ArtifactId(uuid),
                                  {{"note", note.empty() ? "image fetched" : note},
                                   {"sha256", blob.sha256},
                                   {"bytes", blob.fetched_size},
                                   {"virtual_bytes", blob.virtual_size},
                                   {"format", blob.source_format}}}));
      }
    }
    return {};
  });
}

Result<void> ArtifactStore::RecordFailure(const std::string& url, const std::string& message,
                                          const NamespaceScope& among) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    for (const std::string& uuid : TRY(LiveOf(session, url, among)))
      TRY(FailFetch(session, uuid, message));
    return {};
  });
}

Result<void> ArtifactStore::FailFetch(Session& session, const std::string& artifact,
                                      const std::string& message) {
  TRY(session.Execute(
      "UPDATE artifacts SET state = IF(last_index = 0, 'error', state),"
      " error_message = ?, fetch_node = '', refresh_asked_us = 0, version = version + 1,"
      " updated_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ?",
      Storable(message), artifact));
  return events_.Add(session, {Action::kFetchFailed, ArtifactId(artifact), {{"error", message}}});
}

Result<void> ArtifactStore::SetMaxVersions(const ArtifactId& id, std::int64_t count) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(CheckIsNoNamedSnapshot(session, id));
    TRY(
        session.Execute("UPDATE artifacts SET max_versions = ?, version = version + 1"
                        " WHERE uuid = ? AND live = 1",
                        count, id));
    TRY(DropOldVersions(session, id.value));
    return events_.Add(session, {Action::kVersionLimitSet, id, {{"count", count}}});
  });
}

Result<void> ArtifactStore::DeleteVersion(const ArtifactId& id, std::int64_t index) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(CheckIsNoNamedSnapshot(session, id));
    // The artifact's row is the lock of its versions. If two calls delete the last two versions,
    // one of them also deletes the artifact.
    TRY(LockRow(session, kArtifactRows, id));
    const auto rows = TRY(session.Query(
        "SELECT v.version_index FROM artifact_versions v JOIN artifacts a"
        " ON a.uuid = v.artifact_uuid AND a.live = 1 WHERE v.artifact_uuid = ? FOR UPDATE",
        id));
    if (std::ranges::none_of(rows, [&](const Row& row) { return row.Integer(0) == index; })) {
      return Fail(Code::kNotFound, "version {} of artifact {} not found", index, id);
    }
    TRY(events_.Add(session, {Action::kVersionDeleted, id, {{"index", index}}}));
    const bool deleted = rows.size() == 1 && TRY(DeleteArtifact(session, id));
    TRY(session.Execute(
        "DELETE FROM artifact_versions WHERE artifact_uuid = ? AND version_index = ?", id, index));
    if (!deleted) return {};
    return events_.Add(session, {Action::kArtifactDeleted, id});
  });
}

Result<void> ArtifactStore::Delete(const ArtifactId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    if (!TRY(DeleteArtifact(session, id))) return {};
    return events_.Add(session, {Action::kArtifactDeleted, id});
  });
}

Result<std::int64_t> ArtifactStore::Reap(double age_s, int limit) {
  const auto rows =
      TRY(database_.Query("SELECT uuid FROM artifacts WHERE state = 'deleted'"
                          " AND updated_at < UNIX_TIMESTAMP(NOW(6)) - ? LIMIT ?",
                          age_s, limit));
  for (const Row& row : rows) {
    TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
      TRY(session.Execute("DELETE FROM artifact_versions WHERE artifact_uuid = ?", row.Text(0)));
      TRY(session.Execute("DELETE FROM artifacts WHERE uuid = ?", row.Text(0)));
      return {};
    }));
  }
  TRY(database_.Execute(
      "DELETE FROM named_snapshots WHERE artifact_uuid NOT IN (SELECT uuid FROM artifacts)"));
  return std::max<std::int64_t>(std::ssize(rows), TRY(ReapBlobs(age_s, limit)));
}

Result<std::int64_t> ArtifactStore::ReapBlobs(double age_s, int limit) {
  // Versions without an artifact do not count: older releases remove the artifact alone.
  const std::string unused =
      " FROM blobs WHERE last_used < UNIX_TIMESTAMP(NOW(6)) - ?"
      // For NOT EXISTS, MariaDB would read this whole table for each range.
      " AND (SELECT 1 FROM agent_operation_blobs o WHERE o.blob_uuid = blobs.uuid LIMIT 1) IS NULL"
      " AND NOT EXISTS (SELECT 1 FROM artifact_versions v JOIN artifacts a"
      "  ON a.uuid = v.artifact_uuid WHERE v.blob_uuid = blobs.uuid)"
      " AND NOT EXISTS (SELECT 1 FROM instance_disks d WHERE d.blob_uuid = blobs.uuid)"
      " AND NOT EXISTS (SELECT 1 FROM blob_bases t WHERE t.base_uuid = blobs.uuid)";
  std::vector<std::string> digests;
  const auto search = [&](const std::string& after, const std::string& last) -> Result<bool> {
    for (const Row& row :
         TRY(database_.Query("SELECT sha256" + unused + " AND uuid > ? AND uuid <= ? LIMIT ?",
                             age_s, after, last, limit - std::ssize(digests))))
      digests.push_back(row.Text(0));
    return std::ssize(digests) < limit;
  };
  TRY(ForEachKeyRange(database_, "blobs", "uuid", search));
  for (const std::string& sha256 : digests) {
    TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
      const auto gone = TRY(session.Execute("DELETE" + unused + " AND sha256 = ?", age_s, sha256));
      return gone > 0 ? AddTombstone(session, sha256) : Result<void>();
    }));
  }
  return std::ssize(digests);
}

}  // namespace sf::store
