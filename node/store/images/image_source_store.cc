// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/image_source_store.h"

#include <fmt/ranges.h>

#include <utility>

#include "node/store/select.h"

namespace sf::store {

Result<std::optional<KnownImage>> ImageSourceStore::FindUrl(const std::string& url) const {
  const auto rows = TRY(database_.Query(
      fmt::format(
          "SELECT s.etag, s.last_modified, UNIX_TIMESTAMP(NOW(6)) - s.checked_at, s.route, {}"
          " FROM image_sources s JOIN blobs b ON b.uuid = s.blob_uuid AND NOT b.stored"
          " WHERE s.url_hash = SHA2(?, 256)",
          ColumnsOf<Blob>("b")),
      url));
  if (rows.empty()) return std::nullopt;
  const Row& row = rows.front();
  KnownImage known;
  known.etag = row.Text(0);
  known.last_modified = row.Text(1);
  known.age_s = row.Real(2);
  TRY(ReadColumn(row, 3, known.route));
  known.blob = TRY(ReadRecord<Blob>(row, 4));
  return known;
}

Result<std::vector<BlobLocation>> ImageSourceStore::Holders(const BlobId& blob) const {
  std::vector<BlobLocation> holders;
  for (const Row& row :
       TRY(database_.Query("SELECT l.node, l.bytes, l.file_sha256 FROM blob_locations l"
                           " JOIN nodes n ON n.name = l.node"
                           " WHERE l.blob_uuid = ? AND l.file_sha256 <> ''",
                           blob))) {
    holders.push_back({NodeId(row.Text(0)), row.Integer(1), row.Text(2)});
  }
  return holders;
}

Result<std::vector<std::string>> ImageSourceStore::RouteOf(const std::string& url) const {
  std::vector<std::string> route;
  for (const Row& row :
       TRY(database_.Query("SELECT route FROM image_sources WHERE url_hash = SHA2(?, 256)", url)))
    TRY(ReadColumn(row, 0, route));
  return route;
}

Result<std::vector<ImageUser>> ImageSourceStore::UsersOf(const std::string& source_url,
                                                         const NodeId& node) const {
  std::vector<ImageUser> users;
  for (const Row& row : TRY(database_.Query(
           "SELECT s.name, s.reach, u.waits FROM (SELECT namespace, MAX(waits) AS waits FROM ("
           "SELECT namespace, fetch_node = ? AS waits FROM artifacts"
           " WHERE type = 'image' AND url_hash = SHA2(?, 256) AND live = 1"
           " UNION ALL SELECT i.namespace, TRUE FROM instances i"
           " JOIN instance_disks d ON d.instance_uuid = i.uuid"
           " WHERE i.node = ? AND i.state IN ('initial', 'creating') AND d.url = ?"
           ") w GROUP BY namespace) u JOIN namespaces s ON s.name = u.namespace",
           node, source_url, node, source_url))) {
    users.push_back({NamespaceId(row.Text(0)), {}, row.Integer(2) != 0});
    TRY(ReadColumn(row, 1, users.back().reach));
  }
  return users;
}

Result<bool> ImageSourceStore::IsShared(const std::string& source_url) const {
  return !TRY(database_.Query("SELECT 1 FROM artifacts WHERE type = 'image'"
                              " AND url_hash = SHA2(?, 256) AND live = 1 AND shared = 1",
                              source_url))
              .empty();
}

Result<std::set<std::pair<NamespaceId, std::string>>> ImageSourceStore::ListOfLimited() const {
  std::set<std::pair<NamespaceId, std::string>> images;
  for (const Row& row : TRY(database_.Query(
           "SELECT a.namespace, a.source_url FROM namespaces s"
           " JOIN artifacts a ON a.namespace = s.name AND a.type = 'image' AND a.live = 1"
           " WHERE s.reach <> '' AND a.last_index > 0 AND a.source_url NOT LIKE 'sf://%'")))
    images.emplace(NamespaceId(row.Text(0)), row.Text(1));
  return images;
}

Result<void> ImageSourceStore::Record(const std::string& url, const KnownImage& said) {
  TRY(database_.Execute(
      "INSERT INTO image_sources (url_hash, blob_uuid, etag, last_modified, checked_at, route)"
      " SELECT SHA2(?, 256), uuid, ?, ?, UNIX_TIMESTAMP(NOW(6)) - ?, ? FROM blobs WHERE sha256 = ?"
      " ON DUPLICATE KEY UPDATE blob_uuid = VALUES(blob_uuid), etag = VALUES(etag),"
      " last_modified = VALUES(last_modified), checked_at = VALUES(checked_at),"
      " route = VALUES(route)",
      url, said.etag, said.last_modified, said.age_s, fmt::to_string(fmt::join(said.route, " ")),
      said.blob.sha256));
  return {};
}

Result<NodeId> ImageSourceStore::Claim(const std::string& url, const NodeId& node,
                                       const NodeId& gone) {
  // A single statement, so that only one of two simultaneous claims succeeds.
  TRY(database_.Execute(
      "INSERT INTO image_sources (url_hash, asked_by) VALUES (SHA2(?, 256), ?)"
      " ON DUPLICATE KEY UPDATE asked_by = IF(asked_by IN ('', ?), VALUES(asked_by), asked_by)",
      url, node, gone));
  const auto rows =
      TRY(database_.Query("SELECT asked_by FROM image_sources WHERE url_hash = SHA2(?, 256)", url));
  return rows.empty() ? node : NodeId(rows[0].Text(0));
}

Result<void> ImageSourceStore::Release(const std::string& url, const NodeId& node) {
  TRY(
      database_.Execute("UPDATE image_sources SET asked_by = ''"
                        " WHERE url_hash = SHA2(?, 256) AND asked_by = ?",
                        url, node));
  return {};
}

Result<void> ImageSourceStore::KeepClaims(const NodeId& node, const std::set<std::string>& urls) {
  std::string sql = "UPDATE image_sources SET asked_by = '' WHERE asked_by = ?";
  std::vector<Parameter> values = {node.value};
  for (const std::string& url : urls) {
    sql += " AND url_hash <> SHA2(?, 256)";
    values.emplace_back(url);
  }
  return database_.OnOneConnection<void>([&](Session& session) -> Result<void> {
    TRY(session.ExecuteBound(sql, values));
    return {};
  });
}

Result<std::int64_t> ImageSourceStore::Reap(int limit) {
  return database_.Execute(
      "DELETE FROM image_sources WHERE asked_by = ''"
      " AND NOT EXISTS (SELECT 1 FROM blobs b WHERE b.uuid = image_sources.blob_uuid) LIMIT ?",
      limit);
}

}  // namespace sf::store
