// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/upload_store.h"

#include "node/base/uuid.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/select.h"

namespace sf::store {

Result<Upload> UploadStore::Create(const NamespaceId& name_space, const NodeId& node,
                                   std::int64_t most) {
  const UploadId id(MakeUuid());
  TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
    // Locked, so that concurrent calls cannot exceed the limit.
    TRY(LockNamespace(session, name_space));
    const auto count =
        TRY(session.Query("SELECT COUNT(*) FROM uploads WHERE namespace = ?", name_space));
    if (count.at(0).Integer(0) >= most) {
      return Fail(Code::kNoCapacity,
                  "namespace {} has reached the limit of {} uploads in progress: delete an "
                  "abandoned one (GET /upload lists them, DELETE /upload/UUID deletes one)",
                  name_space, most);
    }
    TRY(
        session.Execute("INSERT INTO uploads (uuid, namespace, node, created_at)"
                        " VALUES (?, ?, ?, UNIX_TIMESTAMP(NOW(6)))",
                        id, name_space, node));
    return {};
  }));
  return Find(id);
}

Result<void> UploadStore::Claim(Upload& upload, std::int64_t bytes) {
  if (upload.counts_for.empty()) upload.counts_for = upload.name_space;
  TRY(database_.Transaction<void>([&](Session& session) -> Result<void> {
    const Limits limits = TRY(LockNamespace(session, upload.counts_for));
    const auto changed =
        TRY(session.Execute("UPDATE uploads SET counts_for = ?, claimed_bytes = ? WHERE uuid = ?",
                            upload.counts_for, bytes, upload.uuid));
    if (changed == 0) return Fail(Code::kNotFound, "upload {} not found", upload.uuid);
    return CheckLimits(session, upload.counts_for, limits, {{"disk", 0}});  // It counts already.
  }));
  upload.claimed_bytes = bytes;
  return {};
}

Result<Upload> UploadStore::Find(const UploadId& id) const {
  const auto found =
      TRY(SelectRecords<Upload>(database_, "u", "uploads u WHERE uuid = ?", {id.value}));
  if (found.empty()) return Fail(Code::kNotFound, "upload {} not found", id);
  return found[0];
}

Result<std::vector<Upload>> UploadStore::On(const NodeId& node) const {
  return SelectRecords<Upload>(database_, "u", "uploads u WHERE node = ?", {node.value});
}

Result<std::vector<Upload>> UploadStore::List(const std::optional<NamespaceId>& name_space) const {
  Where where;
  where.And("namespace = ?", name_space);
  return SelectRecords<Upload>(
      database_, "u", "uploads u WHERE " + where.sql + " ORDER BY created_at, uuid", where.values);
}

Result<void> UploadStore::Delete(const UploadId& id) {
  TRY(database_.Execute("DELETE FROM uploads WHERE uuid = ?", id));
  return {};
}

}  // namespace sf::store
