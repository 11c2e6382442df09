// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/blob_copy_store.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>
#include <string>

#include "node/store/nodes/node_store.h"
#include "node/store/records.h"
#include "node/store/row_lock.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

/// Seconds without a heartbeat after which a node's files do not count here: three were missed.
constexpr double kMaxSilence = 30;

/// This SQL condition is true if the blob `b` is in lasting use.
constexpr const char* kBlobIsLasting =
    "(EXISTS (SELECT 1 FROM artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid"
    " WHERE v.blob_uuid = b.uuid AND a.live = 1)"
    " OR EXISTS (SELECT 1 FROM blob_bases t WHERE t.base_uuid = b.uuid)"
    " OR EXISTS (SELECT 1 FROM instance_disks d JOIN instances i ON i.uuid = d.instance_uuid"
    " WHERE d.blob_uuid = b.uuid AND i.state <> 'deleted'))";

/// Selects the same blobs by their uses, and so reads no file of an agent operation.
constexpr const char* kSelectUses =
    "SELECT v.blob_uuid, a.source_url LIKE 'sf://%' AS is_named FROM artifacts a"
    " STRAIGHT_JOIN artifact_versions v ON v.artifact_uuid = a.uuid WHERE a.live = 1"
    " UNION SELECT base_uuid, FALSE FROM blob_bases"
    " UNION SELECT blob_uuid, FALSE FROM (SELECT DISTINCT blob_uuid FROM instance_disks) s"
    " WHERE (SELECT `stored` FROM blobs WHERE uuid = s.blob_uuid)"
    " AND (SELECT 1 FROM instance_disks d JOIN instances i ON i.uuid = d.instance_uuid"
    " WHERE d.blob_uuid = s.blob_uuid AND i.state <> 'deleted' LIMIT 1)";

constexpr const char* kBlobIsTransfer =
    "(SELECT 1 FROM agent_operation_blobs WHERE blob_uuid = b.uuid LIMIT 1) IS NOT NULL";

/// This SQL condition is true if somebody would miss the blob `b`.
std::string BlobIsUsed() { return fmt::format("({} OR {})", kBlobIsTransfer, kBlobIsLasting); }

std::set<NodeId> NodesIn(const std::string& list) {
  std::set<NodeId> nodes;
  std::istringstream words(list);
  for (std::string name; words >> name;) nodes.emplace(name);
  return nodes;
}

constexpr const char* kNowUs = "CAST(UNIX_TIMESTAMP(NOW(6)) * 1000000 AS SIGNED)";

/// This SQL condition is true if the node `n` has yet to verify its replica `l`, and can do so.
constexpr const char* kReplicaIsUnverified =
    "(l.verify_asked_us <> l.verify_done_us AND n.state = 'created')";

std::int64_t Microseconds(std::chrono::microseconds time) { return time.count(); }

constexpr const char* kCopiesOfBlob =
    "b.uuid, b.size, IF(b.stored, b.sha256, ''),"
    " (SELECT GROUP_CONCAT(node SEPARATOR ' ') FROM blob_locations WHERE blob_uuid = b.uuid),"
    " (SELECT GROUP_CONCAT(node SEPARATOR ' ') FROM blob_copies WHERE blob_uuid = b.uuid)";

BlobCopies ToBlobCopies(const Row& row) {
  return {.blob = BlobId(row.Text(0)),
          .bytes = row.Integer(1),
          .holders = NodesIn(row.Text(3)),
          .coming = NodesIn(row.Text(4)),
          .sha256 = row.Text(2)};
}

Result<std::vector<StrandedFile>> SelectStranded(Session& session, const NodeId& node) {
  const std::string sql = fmt::format(
      "SELECT b.uuid, b.size, COALESCE((SELECT MIN(a.source_url) FROM artifact_versions v"
      " JOIN artifacts a ON a.uuid = v.artifact_uuid WHERE v.blob_uuid = b.uuid AND a.live = 1"
      " AND a.source_url LIKE 'sf://%'), CONCAT('sf://blob/', b.uuid)),"
      " COUNT(IF({2}, NULL, n.name)), COUNT(IF({2}, n.name, NULL))"
      " FROM blob_locations here JOIN blobs b ON b.uuid = here.blob_uuid"
      " LEFT JOIN blob_locations l ON l.blob_uuid = b.uuid AND l.node <> here.node"
      " AND (NOT b.stored OR l.bytes = b.size)"
      " LEFT JOIN nodes n ON n.name = l.node AND n.state <> 'deleted'"
      " AND (n.state = 'stopped' OR n.heartbeat > UNIX_TIMESTAMP(NOW(6)) - ?)"
      " WHERE here.node = ? AND {0} AND {1} GROUP BY b.uuid, b.size"
      " HAVING COALESCE(MIN(n.drained OR n.state = 'stopped' OR {2}), TRUE) ORDER BY 3, 1",
      kBlobIsKept, BlobIsUsed(), kReplicaIsUnverified);
  std::vector<StrandedFile> files;
  for (const Row& row : TRY(session.Query(sql, kMaxSilence, node)))
    files.push_back({BlobId(row.Text(0)), row.Integer(1), row.Text(2), row.Integer(3) == 0,
                     row.Integer(4) > 0});
  return files;
}

}  // namespace

Result<void> AskToVerifyFilesOf(Session& session, const NodeId& node, std::chrono::seconds recent) {
  TRY(session.Execute(
      fmt::format("UPDATE blob_locations l JOIN blobs b ON b.uuid = l.blob_uuid"
                  " JOIN blob_locations here ON here.blob_uuid = b.uuid AND here.node <> l.node"
                  " SET l.verify_asked_us = {0}"
                  " WHERE here.node = ? AND l.verify_asked_us < {0} - ? AND {1} AND {2}",
                  kNowUs, kBlobIsKept, BlobIsUsed()),
      node, Microseconds(recent)));
  return {};
}

Result<void> CheckHasNoLastCopy(Session& session, const NodeId& node) {
  constexpr std::size_t kMostNamed = 3;
  std::vector<std::string> names;
  for (const StrandedFile& file : TRY(SelectStranded(session, node))) {
    if (file.is_last_copy)
      names.push_back(file.name + (file.is_verifying ? " (another one is not verified yet)" : ""));
  }
  if (names.empty()) return {};
  if (names.size() > kMostNamed) {
    names[kMostNamed] = fmt::format("and {} more", names.size() - kMostNamed);
    names.resize(kMostNamed + 1);
  }
  return InField("force",
                 Fail(Code::kConflict,
                      "node {0} has the last copy of {1}. With its daemon running, repeat sf node "
                      "drain {0} until no files are left, or accept the loss with --force",
                      node, fmt::to_string(fmt::join(names, ", "))));
}

Result<std::vector<StrandedFile>> BlobCopyStore::StrandedOn(const NodeId& node) const {
  return database_.OnOneConnection<std::vector<StrandedFile>>(
      [&](Session& session) { return SelectStranded(session, node); });
}

Result<std::vector<BlobCopies>> BlobCopyStore::List(const NodeId& and_all_of) const {
  const std::string uses = fmt::format(
      "{} UNION SELECT blob_uuid, FALSE FROM blob_locations WHERE node = ?"
      " UNION SELECT l.blob_uuid, FALSE FROM nodes n"
      " STRAIGHT_JOIN blob_locations l FORCE INDEX (by_node) ON l.node = n.name"
      " STRAIGHT_JOIN agent_operation_blobs o ON o.blob_uuid = l.blob_uuid WHERE n.drained",
      kSelectUses);
  const std::string sql = fmt::format(
      "SELECT {} FROM ({}) u STRAIGHT_JOIN blobs b ON b.uuid = u.blob_uuid"
      " WHERE b.stored OR u.is_named",
      kCopiesOfBlob, uses);
  std::vector<BlobCopies> blobs;
  for (const Row& row : TRY(database_.Query(sql, and_all_of))) blobs.push_back(ToBlobCopies(row));
  std::ranges::sort(blobs, {}, &BlobCopies::blob);
  blobs.erase(std::unique(blobs.begin(), blobs.end(),
                          [](const auto& a, const auto& b) { return a.blob == b.blob; }),
              blobs.end());
  return blobs;
}

Result<BlobCopies> BlobCopyStore::Find(const BlobId& blob) const {
  const auto rows = TRY(
      database_.Query(fmt::format("SELECT {} FROM blobs b WHERE b.uuid = ?", kCopiesOfBlob), blob));
  if (rows.empty()) return Fail(Code::kNotFound, "blob {} not found", blob);
  return ToBlobCopies(rows.front());
}

Result<BlobUse> BlobCopyStore::UseOf(const BlobId& blob) const {
  const std::string sql =
      fmt::format("SELECT {}, {} FROM blobs b WHERE b.uuid = ?", kBlobIsLasting, kBlobIsTransfer);
  for (const Row& row : TRY(database_.Query(sql, blob))) {
    if (row.Integer(0) != 0) return BlobUse::kLasting;
    if (row.Integer(1) != 0) return BlobUse::kTransfer;
  }
  return BlobUse::kNone;
}

Result<std::vector<BlobId>> BlobCopyStore::ComingTo(const NodeId& node) const {
  std::vector<BlobId> blobs;
  for (const Row& row :
       TRY(database_.Query("SELECT blob_uuid FROM blob_copies WHERE node = ?", node)))
    blobs.emplace_back(row.Text(0));
  return blobs;
}

Result<std::vector<std::string>> BlobCopyStore::BasesOn(const NodeId& node) const {
  std::vector<std::string> digests;
  for (const Row& row :
       TRY(database_.Query("SELECT b.sha256 FROM (SELECT DISTINCT base_uuid FROM blob_bases) t"
                           " JOIN blob_locations l ON l.blob_uuid = t.base_uuid AND l.node = ?"
                           " JOIN blobs b ON b.uuid = t.base_uuid",
                           node))) {
    digests.push_back(row.Text(0));
  }
  return digests;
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
    const auto others = TRY(session.Query(
        fmt::format("SELECT l.node FROM blob_locations l JOIN nodes n ON n.name = l.node"
                    " WHERE l.blob_uuid = ? AND l.node <> ? AND n.state = 'created'"
                    " AND NOT n.drained AND NOT {}"
                    " AND n.heartbeat > UNIX_TIMESTAMP(NOW(6)) - ? LOCK IN SHARE MODE",
                    kReplicaIsUnverified),
        blob, node, kMaxSilence));
    if (others.size() < copies) return false;
    const auto used = TRY(
        session.Query("SELECT 1 FROM instance_disks d JOIN instances i ON i.uuid = d.instance_uuid"
                      " WHERE d.blob_uuid = ? AND i.node = ? AND i.state <> 'deleted' LIMIT 1"
                      " LOCK IN SHARE MODE",
                      blob, node));
    if (!used.empty()) return false;
    // The row is written only now, because nodes often ask in vain.
    TRY(LockRow(session, kBlobRows, blob));
    const auto gone = TRY(
        session.Execute("DELETE FROM blob_locations WHERE blob_uuid = ? AND node = ?", blob, node));
    return gone > 0;
  });
}

Result<bool> BlobCopyStore::AskToVerify(const BlobId& blob, const NodeId& node) {
  const std::string sql = fmt::format(
      "UPDATE blob_locations SET verify_asked_us = {0}"
      " WHERE blob_uuid = ? AND node <> ? AND verify_asked_us < {0} - ?",
      kNowUs);
  return TRY(database_.Execute(sql, blob, node, Microseconds(kVerificationLasts))) > 0;
}

Result<void> BlobCopyStore::AskAllToVerify(const BlobId& blob, std::chrono::seconds recent) {
  const std::string sql = fmt::format(
      "UPDATE blob_locations SET verify_asked_us = {0}"
      " WHERE blob_uuid = ? AND verify_asked_us = verify_done_us AND verify_asked_us < {0} - ?",
      kNowUs);
  TRY(database_.Execute(sql, blob, Microseconds(recent)));
  return {};
}

Result<std::vector<NodeId>> BlobCopyStore::Verifying(const BlobId& blob) const {
  const std::string sql =
      "SELECT l.node FROM blob_locations l JOIN nodes n ON n.name = l.node"
      " WHERE l.blob_uuid = ? AND n.heartbeat > UNIX_TIMESTAMP(NOW(6)) - ? AND " +
      std::string(kReplicaIsUnverified);
  std::vector<NodeId> nodes;
  for (const Row& row : TRY(database_.Query(sql, blob, kMaxSilence)))
    nodes.emplace_back(row.Text(0));
  return nodes;
}

Result<std::map<BlobId, std::int64_t>> BlobCopyStore::ToVerify(const NodeId& node) const {
  std::map<BlobId, std::int64_t> asked;
  for (const Row& row :
       TRY(database_.Query("SELECT blob_uuid, verify_asked_us FROM blob_locations"
                           " FORCE INDEX (by_request) WHERE node = ? AND verify_asked_us > 0"
                           " AND verify_asked_us <> verify_done_us",
                           node))) {
    asked[BlobId(row.Text(0))] = row.Integer(1);
  }
  return asked;
}

Result<void> BlobCopyStore::RecordVerified(const BlobId& blob, const NodeId& node,
                                           std::int64_t asked_us) {
  TRY(
      database_.Execute("UPDATE blob_locations SET verify_done_us = verify_asked_us"
                        " WHERE blob_uuid = ? AND node = ? AND verify_asked_us = ?",
                        blob, node, asked_us));
  return {};
}

Result<void> BlobCopyStore::RecordBadDownload(const BlobId& blob) {
  TRY(database_.Execute("UPDATE blobs SET bad_download_at = UNIX_TIMESTAMP(NOW(6)) WHERE uuid = ?",
                        blob));
  return {};
}

Result<bool> BlobCopyStore::HadBadDownload(const BlobId& blob) const {
  const auto rows = TRY(database_.Query(
      "SELECT 1 FROM blobs WHERE uuid = ? AND bad_download_at > UNIX_TIMESTAMP(NOW(6)) - 86400",
      blob));
  return !rows.empty();
}

}  // namespace sf::store
