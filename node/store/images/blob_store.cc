// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/blob_store.h"

#include <fmt/ranges.h>
#include <algorithm>
#include <utility>

#include "node/base/uuid.h"
#include "node/store/images/artifact_store.h"
#include "node/store/select.h"

namespace sf::store {
namespace {

using nlohmann::json;

/// Returns an SQL condition that is true if `filter` may read the blob whose UUID is in `column`.
std::string IsReadable(std::string_view column, const BlobFilter& filter,
                       std::vector<Parameter>& values) {
  std::string owners = InScope("a.namespace", filter.of, values);
  if (filter.or_shared) owners += " OR (a.shared AND v.version_index >= a.shared_from)";
  if (!filter.parent.empty()) {
    owners +=
        " OR (a.namespace = ? AND a.shared_with_children AND v.version_index >= a.shared_from)";
    values.emplace_back(filter.parent.value);
  }
  std::string sql = fmt::format(
      "(EXISTS (SELECT 1 FROM artifact_versions v JOIN artifacts a"
      " ON a.uuid = v.artifact_uuid WHERE v.blob_uuid = {} AND a.live = 1 AND ({}))",
      column, owners);
  sql += fmt::format(
      " OR EXISTS (SELECT 1 FROM agent_operation_blobs r JOIN agent_operations o"
      " ON o.uuid = r.operation_uuid WHERE r.blob_uuid = {} AND {})",
      column, InScope("o.namespace", filter.of, values));
  return sql + fmt::format(
                   " OR EXISTS (SELECT 1 FROM blob_bases t JOIN artifact_versions v"
                   " ON v.blob_uuid = t.blob_uuid JOIN artifacts a ON a.uuid = v.artifact_uuid"
                   " WHERE t.base_uuid = {} AND a.live = 1 AND {}))",
                   column, InScope("a.namespace", filter.of, values));
}

Where ToCondition(const BlobFilter& filter) {
  Where condition;
  if (filter.of.is_none()) condition.And("FALSE");
  if (!filter.of.is_all()) condition.And(IsReadable("b.uuid", filter, condition.values));
  if (!filter.of.is_all() && filter.with_readable_bases) {
    condition.And("NOT EXISTS (SELECT 1 FROM blob_bases u WHERE u.blob_uuid = b.uuid AND NOT " +
                  IsReadable("u.base_uuid", filter, condition.values) + ")");
  }
  condition.And("b.uuid = ?", filter.uuid);
  condition.AndIn("b.uuid", filter.among);
  condition.And("b.sha256 = ?", filter.sha256);
  condition.And("b.sha512 = ?", filter.sha512);
  condition.And("EXISTS (SELECT 1 FROM blob_locations h WHERE h.blob_uuid = b.uuid AND h.node = ?)",
                filter.on);
  return condition;
}

/// A namespace's artifacts with one blob.
struct Holding {
  BlobId blob;
  NamespaceId name_space;
  bool shared = false;
  bool shared_with_children = false;
  bool predates_own_metadata = false;
  double since = 0, updated_at = 0;
};

void ListFields(Holding& holding, auto field) {
  field("blob_uuid", holding.blob);
  field("", holding.name_space, "(a.namespace)");
  field("", holding.shared, "MAX(a.shared AND v.version_index >= a.shared_from)");
  field("", holding.shared_with_children,
        "MAX(a.shared_with_children AND v.version_index >= a.shared_from)");
  field("", holding.predates_own_metadata,
        "MIN(a.created_at) < (SELECT applied_at FROM schema_steps WHERE step = 26)");
  field("", holding.since, "MIN(GREATEST(a.created_at, v.created_at))");
  field("", holding.updated_at, "MAX(a.updated_at)");
}

/// Hides that other namespaces have the same file. `holdings`: of this blob, oldest first. The
/// reader gets its own one, or else the oldest that it may see.
void ChooseHolder(const BlobFilter& filter, const std::vector<Holding>& holdings,
                  StoredBlob& stored) {
  auto chosen = std::ranges::find(holdings, filter.reader, &Holding::name_space);
  if (chosen == holdings.end()) {
    chosen = std::ranges::find_if(holdings, [&](const Holding& one) {
      return filter.of.Contains(one.name_space) || (one.shared && filter.or_shared) ||
             (one.shared_with_children && one.name_space == filter.parent);
    });
  }
  const bool found = chosen != holdings.end();
  stored.holder = found ? chosen->name_space : filter.reader;
  // Older releases kept one set of metadata, without its authors.
  const bool may_be_author = chosen == holdings.begin() || (found && chosen->predates_own_metadata);
  if (!may_be_author) stored.metadata = json::object();
  if (filter.of.is_all()) return;
  if (!found) {
    stored.blob.fetched_at = stored.blob.last_used;
    return;
  }
  stored.blob.fetched_at = std::max(stored.blob.fetched_at, chosen->since);
  stored.blob.last_used = std::max(stored.blob.fetched_at, chosen->updated_at);
}

Result<void> ShowToReader(Session& session, const BlobFilter& filter, const Where& condition,
                          std::vector<StoredBlob>& blobs) {
  std::map<BlobId, std::vector<Holding>> holdings;
  for (const Holding& one : TRY(SelectRecords<Holding>(
           session, "v",
           fmt::format("artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid"
                       " JOIN blobs b ON b.uuid = v.blob_uuid WHERE {}"
                       " GROUP BY v.blob_uuid, a.namespace ORDER BY MIN(a.created_at)",
                       condition.sql),
           condition.values))) {
    holdings[one.blob].push_back(one);
  }
  std::map<std::pair<std::string, std::string>, json> metadata;
  for (const Row& row :
       TRY(session.QueryBound("SELECT m.blob_uuid, m.namespace, m.metadata FROM blob_metadata m"
                              " JOIN blobs b ON b.uuid = m.blob_uuid WHERE " +
                                  condition.sql,
                              condition.values))) {
    TRY(ReadColumn(row, 2, metadata[{row.Text(0), row.Text(1)}]));
  }
  for (StoredBlob& stored : blobs) {
    ChooseHolder(filter, holdings[stored.blob.uuid], stored);
    const auto own = metadata.find({stored.blob.uuid.value, stored.holder.value});
    if (own != metadata.end()) stored.metadata = own->second;
  }
  return {};
}

/// Without their locations and instances.
Result<std::vector<StoredBlob>> SelectBlobs(Session& session, const BlobFilter& filter,
                                            const Where& condition) {
  std::vector<Parameter> values;
  const std::string sql =
      fmt::format("SELECT {}, b.metadata, {} FROM blobs b WHERE {} ORDER BY b.uuid",
                  filter.with_users ? ReferencesToBlob(filter.of, values) : "0",
                  ColumnsOf<Blob>("b"), condition.sql);
  values.insert(values.end(), condition.values.begin(), condition.values.end());
  std::vector<StoredBlob> blobs;
  for (const Row& row : TRY(session.QueryBound(sql, values))) {
    StoredBlob& stored = blobs.emplace_back();
    stored.references = row.Integer(0);
    TRY(ReadColumn(row, 1, stored.metadata));
    stored.blob = TRY(ReadRecord<Blob>(row, 2));
  }
  if (!filter.reader.empty()) TRY(ShowToReader(session, filter, condition, blobs));
  return blobs;
}

}  // namespace

Result<std::vector<StoredBlob>> BlobStore::List(const BlobFilter& filter) const {
  const Where condition = ToCondition(filter);

  return database_.OnOneConnection<std::vector<StoredBlob>>([&](Session& session)
                                                                -> Result<std::vector<StoredBlob>> {
    auto blobs = TRY(SelectBlobs(session, filter, condition));
    std::map<std::string, std::size_t> position;
    for (std::size_t i = 0; i < blobs.size(); ++i) position[blobs[i].blob.uuid.value] = i;
    const auto blob_of = [&](const Row& row) -> StoredBlob* {
      const auto found = position.find(row.Text(0));
      return found == position.end() ? nullptr : &blobs[found->second];
    };
    // Skips nodes without a record.
    for (const Row& row : TRY(session.QueryBound(
             fmt::format("SELECT l.blob_uuid, l.node, l.bytes, l.file_sha256"
                         " FROM blob_locations l JOIN nodes n ON n.name = l.node"
                         " JOIN blobs b ON b.uuid = l.blob_uuid WHERE {} ORDER BY l.node",
                         condition.sql),
             condition.values))) {
      if (StoredBlob* const blob = blob_of(row)) {
        blob->locations.push_back({NodeId(row.Text(1)), row.Integer(2), row.Text(3)});
      }
    }
    if (!filter.with_users) return blobs;
    // Others may use the same image.
    Where users = condition;
    users.AndIn("i.namespace", filter.of);
    for (const Row& row : TRY(session.QueryBound(
             fmt::format("SELECT DISTINCT d.blob_uuid, d.instance_uuid FROM instance_disks d"
                         " JOIN instances i ON i.uuid = d.instance_uuid AND i.state <> 'deleted'"
                         " JOIN blobs b ON b.uuid = d.blob_uuid"
                         " WHERE {} ORDER BY d.instance_uuid",
                         users.sql),
             users.values))) {
      if (StoredBlob* const blob = blob_of(row)) blob->instances.push_back(row.Text(1));
    }
    return blobs;
  });
}

Result<Blob> BlobStore::Store(const NodeId& node, const Blob& given) {
  auto stored = database_.Transaction<Blob>([&](Session& session) -> Result<Blob> {
    TRY(session.Execute(
        "INSERT INTO blobs (uuid, sha256, sha512, size, fetched_size, virtual_size, source_format,"
        " `stored`, fetched_at, flushed, is_difference, last_used) VALUES (?, ?, ?, ?, ?, ?, ?, "
        "TRUE, ?,"
        " NULLIF(?, -1), ?,"
        " UNIX_TIMESTAMP(NOW(6))) ON DUPLICATE KEY UPDATE last_used = VALUES(last_used)",
        given.uuid.value.empty() ? MakeUuid() : given.uuid.value, given.sha256, given.sha512,
        given.size, given.size, given.virtual_size, given.source_format, given.fetched_at,
        given.flushed ? static_cast<int>(*given.flushed) : -1, given.is_difference));
    const auto rows = TRY(session.Query(
        "SELECT uuid, `stored` FROM blobs WHERE sha256 = ? FOR UPDATE", given.sha256));
    if (rows.empty()) return Fail(Code::kInternal, "the blob {} was not stored", given.sha256);
    Blob blob = given;
    blob.uuid = BlobId(rows[0].Text(0));
    blob.stored = true;
    if (rows[0].Integer(1) == 0) {
      // It was an image until now. The files that nodes made of the image are not files of this
      // blob.
      TRY(session.Execute("UPDATE blobs SET `stored` = TRUE, size = ?, sha512 = ? WHERE uuid = ?",
                          given.size, given.sha512, blob.uuid));
      TRY(session.Execute("DELETE FROM blob_locations WHERE blob_uuid = ?", blob.uuid));
    }
    TRY(
        session.Execute("INSERT INTO blob_locations (blob_uuid, node, bytes, file_sha256)"
                        " VALUES (?, ?, ?, ?) ON DUPLICATE KEY UPDATE bytes = VALUES(bytes),"
                        " file_sha256 = VALUES(file_sha256)",
                        blob.uuid, node, given.size, given.sha256));
    if (given.depends_on.empty()) return blob;
    TRY(session.Execute(
        "INSERT INTO blob_bases (blob_uuid, depth, base_uuid)"
        " SELECT ?, 1, ? UNION ALL"
        " SELECT ?, t.depth + 1, t.base_uuid FROM blob_bases t WHERE t.blob_uuid = ?"
        " ON DUPLICATE KEY UPDATE base_uuid = VALUES(base_uuid)",
        blob.uuid, given.depends_on, blob.uuid, given.depends_on));
    return blob;
  });
  const std::lock_guard lock(mutex_);
  if (stored) stored_.push_back(*stored);
  return stored;
}

std::vector<Blob> BlobStore::TakeStored() {
  const std::lock_guard lock(mutex_);
  return std::exchange(stored_, {});
}

Result<bool> BlobStore::RequestInspection(const BlobId& id, const NodeId& node) {
  return TRY(database_.Execute(
             "UPDATE blobs SET inspect_node = ?, inspection = 'pending', inspection_error = NULL"
             " WHERE uuid = ? AND inspection IN ('pending', 'failed')",
             node, id)) > 0;
}

Result<void> BlobStore::RecordDisk(const BlobId& id, std::uint64_t virtual_bytes) {
  TRY(database_.Execute(
      "UPDATE blobs SET inspect_node = '', inspection = 'disk', inspection_error = NULL,"
      " virtual_size = ? WHERE uuid = ?",
      virtual_bytes, id));
  return {};
}

Result<void> BlobStore::RecordNoDisk(const BlobId& id, Inspection outcome, const std::string& why) {
  TRY(
      database_.Execute("UPDATE blobs SET inspect_node = '', inspection = ?, inspection_error = ?"
                        " WHERE uuid = ? AND inspection IN ('pending', 'failed')",
                        ToString(outcome), Storable(why), id));
  return {};
}

Result<std::vector<Blob>> BlobStore::BasesOf(const BlobId& id) const {
  std::vector<Blob> bases;
  for (const Row& row : TRY(database_.Query(
           "SELECT base_uuid FROM blob_bases WHERE blob_uuid = ? ORDER BY depth", id))) {
    const auto found = TRY(List({.uuid = BlobId(row.Text(0))}));
    if (found.empty()) return Fail(Code::kNotFound, "blob {} not found", row.Text(0));
    bases.push_back(found[0].blob);
  }
  return bases;
}

Result<void> BlobStore::RecordHeld(const NodeId& node,
                                   const std::function<Result<HeldFiles>()>& list) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const auto rows =
        TRY(session.Query("SELECT l.blob_uuid, l.bytes, b.sha256, b.stored, l.file_sha256, b.sha512"
                          " FROM blob_locations l"
                          " LEFT JOIN blobs b ON b.uuid = l.blob_uuid WHERE l.node = ?",
                          node));
    HeldFiles missing = TRY(list());
    for (const Row& row : rows) {
      auto& files = row.Integer(3) != 0 ? missing.stored : missing.cached;
      const auto here = files.find(row.Text(2));
      if (here != files.end() && !here->second.sha512.empty() && row.Text(5).empty()) {
        TRY(session.Execute("UPDATE blobs SET sha512 = ? WHERE uuid = ?", here->second.sha512,
                            row.Text(0)));
      }
      if (here != files.end() && here->second.bytes == row.Integer(1) &&
          here->second.sha256 == row.Text(4)) {
        files.erase(here);
      } else {
        TRY(session.Execute("DELETE FROM blob_locations WHERE blob_uuid = ? AND node = ?",
                            row.Text(0), node));
      }
    }
    for (const bool stored : {false, true}) {
      for (const auto& [sha256, file] : stored ? missing.stored : missing.cached) {
        TRY(session.Execute(
            "INSERT INTO blob_locations (blob_uuid, node, bytes, file_sha256)"
            " SELECT uuid, ?, ?, ? FROM blobs WHERE sha256 = ? AND `stored` = ?"
            " AND (NOT `stored` OR size = ?)"
            " ON DUPLICATE KEY UPDATE bytes = VALUES(bytes), file_sha256 = VALUES(file_sha256)",
            node, file.bytes, file.sha256, sha256, stored, file.bytes));
      }
    }
    return {};
  });
}

Result<std::set<std::string>> BlobStore::StoredAmong(
    const std::vector<std::string>& digests) const {
  constexpr std::size_t kAtOnce = 100;
  const std::string sql = fmt::format("SELECT sha256 FROM blobs WHERE `stored` AND sha256 IN ({})",
                                      fmt::join(std::vector<char>(kAtOnce, '?'), ","));
  std::set<std::string> stored;
  for (std::size_t first = 0; first < digests.size(); first += kAtOnce) {
    std::vector<Parameter> values(kAtOnce, digests[first]);
    for (std::size_t i = first; i < std::min(first + kAtOnce, digests.size()); ++i)
      values[i - first] = digests[i];
    const auto rows = TRY(database_.OnOneConnection<std::vector<Row>>(
        [&](Session& session) { return session.QueryBound(sql, values); }));
    for (const Row& row : rows) stored.insert(row.Text(0));
  }
  return stored;
}

Result<std::string> BlobStore::NameOf(const BlobId& id) const {
  const auto rows = TRY(database_.Query(
      "SELECT a.source_url FROM artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid"
      " WHERE v.blob_uuid = ? ORDER BY a.type = 'label', a.source_url LIMIT 1",
      id));
  return rows.empty() ? "" : rows[0].Text(0);
}

Result<std::string> BlobStore::SourceOf(const BlobId& id) const {
  const auto rows = TRY(database_.Query(
      "SELECT a.source_url FROM artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid"
      " WHERE v.blob_uuid = ? AND NOT v.is_given AND a.source_url NOT LIKE 'sf://%'"
      " ORDER BY a.source_url LIMIT 1",
      id));
  return rows.empty() ? "" : rows[0].Text(0);
}

}  // namespace sf::store
