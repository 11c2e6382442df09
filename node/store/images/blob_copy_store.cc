// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/blob_copy_store.h"

#include <fmt/ranges.h>

#include <string>

#include "node/store/records.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

/// Seconds without a heartbeat after which a node's files do not count here: three were missed.
constexpr double kMaxSilence = 30;

/// This SQL condition is true if somebody would miss the blob `b`.
constexpr const char* kBlobIsUsed =
    "(EXISTS (SELECT 1 FROM artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid"
    " WHERE v.blob_uuid = b.uuid AND a.live = 1)"
    " OR EXISTS (SELECT 1 FROM blob_bases t WHERE t.base_uuid = b.uuid)"
    " OR EXISTS (SELECT 1 FROM instance_disks d JOIN instances i ON i.uuid = d.instance_uuid"
    " WHERE d.blob_uuid = b.uuid AND i.state <> 'deleted')"
    " OR EXISTS (SELECT 1 FROM agent_operation_blobs o WHERE o.blob_uuid = b.uuid))";

Result<std::vector<StrandedFile>> SelectStranded(Session& session, const NodeId& node) {
  const std::string sql = fmt::format(
      "SELECT b.uuid, b.size, COALESCE((SELECT MIN(a.source_url) FROM artifact_versions v"
      " JOIN artifacts a ON a.uuid = v.artifact_uuid WHERE v.blob_uuid = b.uuid AND a.live = 1"
      " AND a.source_url LIKE 'sf://%'), CONCAT('sf://blob/', b.uuid)), COUNT(n.name)"
      " FROM blob_locations here JOIN blobs b ON b.uuid = here.blob_uuid"
      " LEFT JOIN blob_locations l ON l.blob_uuid = b.uuid AND l.node <> here.node"
      " LEFT JOIN nodes n ON n.name = l.node AND n.state <> 'deleted'"
      " AND (n.state = 'stopped' OR n.heartbeat > UNIX_TIMESTAMP(NOW(6)) - ?)"
      " WHERE here.node = ? AND {} AND {}"
      " GROUP BY b.uuid, b.size HAVING COALESCE(MIN(n.drained OR n.state = 'stopped'), TRUE) ORDER "
      "BY 3, 1",
      kBlobIsKept, kBlobIsUsed);
  std::vector<StrandedFile> files;
  for (const Row& row : TRY(session.Query(sql, kMaxSilence, node)))
    files.push_back({BlobId(row.Text(0)), row.Integer(1), row.Text(2), row.Integer(3) == 0});
  return files;
}

}  // namespace

Result<void> CheckHasNoLastCopy(Session& session, const NodeId& node) {
  constexpr std::size_t kMostNamed = 3;
  std::vector<std::string> names;
  for (const StrandedFile& file : TRY(SelectStranded(session, node))) {
    if (file.is_last_copy) names.push_back(file.name);
  }
  if (names.empty()) return {};
  if (names.size() > kMostNamed) {
    names[kMostNamed] = fmt::format("and {} more", names.size() - kMostNamed);
    names.resize(kMostNamed + 1);
  }
  return InField("force",
                 Fail(Code::kConflict,
                      "node {0} has the last copy of {1}. While its daemon runs, repeat sf node "
                      "drain {0} until no file is left; or accept the loss with --force",
                      node, fmt::to_string(fmt::join(names, ", "))));
}

Result<std::vector<StrandedFile>> BlobCopyStore::StrandedOn(const NodeId& node) const {
  return database_.OnOneConnection<std::vector<StrandedFile>>(
      [&](Session& session) { return SelectStranded(session, node); });
}

Result<std::vector<BlobCopies>> BlobCopyStore::List() const {
  std::vector<BlobCopies> blobs;
  for (const Row& row : TRY(database_.Query(
           fmt::format("SELECT b.uuid, b.size, l.node, 0, {0} FROM blobs b"
                       " LEFT JOIN blob_locations l ON l.blob_uuid = b.uuid WHERE {1}"
                       " UNION ALL SELECT b.uuid, b.size, c.node, 1, {0} FROM blobs b"
                       " JOIN blob_copies c ON c.blob_uuid = b.uuid WHERE b.stored ORDER BY 1",
                       kBlobIsUsed, kBlobIsKept)))) {
    BlobId blob(row.Text(0));
    if (blobs.empty() || blobs.back().blob != blob) {
      blobs.push_back({.blob = std::move(blob),
                       .bytes = row.Integer(1),
                       .holders = {},
                       .is_used = row.Integer(4) != 0});
    }
    if (row.IsNull(2)) continue;
    auto& nodes = row.Integer(3) == 0 ? blobs.back().holders : blobs.back().coming;
    nodes.insert(NodeId(row.Text(2)));
  }
  return blobs;
}

Result<void> BlobCopyStore::Begin(const BlobId& blob, const NodeId& node) {
  TRY(
      database_.Execute("INSERT INTO blob_copies (blob_uuid, node, since)"
                        " VALUES (?, ?, UNIX_TIMESTAMP(NOW(6)))"
                        " ON DUPLICATE KEY UPDATE since = VALUES(since)",
                        blob, node));
  return {};
}

Result<void> BlobCopyStore::End(const BlobId& blob, const NodeId& node, bool here) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    if (here) {
      TRY(session.Execute(
          "INSERT INTO blob_locations (blob_uuid, node, bytes, file_sha256)"
          " SELECT uuid, ?, size, sha256 FROM blobs WHERE uuid = ? AND `stored`"
          " ON DUPLICATE KEY UPDATE bytes = VALUES(bytes), file_sha256 = VALUES(file_sha256)",
          node, blob));
    }
    TRY(session.Execute("DELETE FROM blob_copies WHERE blob_uuid = ? AND node = ?", blob, node));
    return {};
  });
}

Result<bool> BlobCopyStore::GiveUp(const BlobId& blob, const NodeId& node, std::size_t copies) {
  return database_.Transaction<bool>([&](Session& session) -> Result<bool> {
    // The blob's row is the lock, so that each node counts the copies that the previous one has
    // left.
    const auto known = TRY(session.Query("SELECT uuid FROM blobs WHERE uuid = ? FOR UPDATE", blob));
    if (known.empty()) return false;
    const auto others =
        TRY(session.Query("SELECT l.node FROM blob_locations l JOIN nodes n ON n.name = l.node"
                          " WHERE l.blob_uuid = ? AND l.node <> ? AND n.state = 'created'"
                          " AND NOT n.drained"
                          " AND n.heartbeat > UNIX_TIMESTAMP(NOW(6)) - ? LOCK IN SHARE MODE",
                          blob, node, kMaxSilence));
    if (others.size() < copies) return false;
    const auto used = TRY(
        session.Query("SELECT 1 FROM instance_disks d JOIN instances i ON i.uuid = d.instance_uuid"
                      " WHERE d.blob_uuid = ? AND i.node = ? AND i.state <> 'deleted' LIMIT 1"
                      " LOCK IN SHARE MODE",
                      blob, node));
    if (!used.empty()) return false;
    const auto gone = TRY(
        session.Execute("DELETE FROM blob_locations WHERE blob_uuid = ? AND node = ?", blob, node));
    return gone > 0;
  });
}

}  // namespace sf::store
