// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/deleted_blobs.h"

#include <ranges>
#include <string>
#include <utility>

#include "node/base/log.h"
#include "node/store/select.h"
#include "node/store/tombstones.h"

namespace sf::store {
namespace {

/// Returns an SQL condition that is true if the owners of the blob `row` have deleted it, and
/// nothing but other blobs can need it.
std::string IsDeletedBlob(std::string_view row, bool trusts_clock) {
  return fmt::format(
      "({0}.stored AND NOT EXISTS (SELECT 1 FROM artifact_versions v JOIN artifacts a"
      "  ON a.uuid = v.artifact_uuid WHERE v.blob_uuid = {0}.uuid AND a.live = 1)"
      // A later use is a new upload of the same bytes, which has a minute to get its artifact.
      " AND (EXISTS (SELECT 1 FROM artifact_versions v JOIN artifacts a ON a.uuid = v.artifact_uuid"
      "  WHERE v.blob_uuid = {0}.uuid AND a.updated_at >= {0}.last_used)"
      "  OR ({1} AND {0}.last_used < UNIX_TIMESTAMP(NOW(6)) - 60))"
      " AND {0}.backup_until_us < UNIX_TIMESTAMP(NOW(6)) * 1000000"
      " AND (SELECT 1 FROM agent_operation_blobs o WHERE o.blob_uuid = {0}.uuid LIMIT 1) IS NULL"
      " AND NOT EXISTS (SELECT 1 FROM snapshots s WHERE s.blob_uuid = {0}.uuid"
      "  AND s.state <> 'error')"
      // A replica that arrives after the tombstone would go to lost-found.
      " AND NOT EXISTS (SELECT 1 FROM blob_copies c WHERE c.blob_uuid = {0}.uuid)"
      // A deleted instance may come back as the next member of its group. Kept disks need only the
      // image in their node's cache.
      " AND NOT EXISTS (SELECT 1 FROM instance_disks d JOIN instances i ON i.uuid = d.instance_uuid"
      "  WHERE d.blob_uuid = {0}.uuid AND (i.state <> 'deleted' OR i.group_uuid <> ''))"
      // Only the spec names the differences and firmware variables that a build will read.
      " AND NOT EXISTS (SELECT 1 FROM instances i WHERE i.state IN ('initial', 'creating')"
      "  AND LOCATE({0}.uuid, i.spec) > 0))",
      row, trusts_clock);
}

}  // namespace

Result<std::uint64_t> BytesOfDeletedBlobs(Database& database, const NodeId& node) {
  const std::string sql = fmt::format(
      "SELECT COALESCE(SUM(l.bytes), 0) FROM blob_locations l JOIN blobs b ON b.uuid = l.blob_uuid"
      " WHERE l.node = ? AND {} AND NOT EXISTS (SELECT 1 FROM blob_bases t"
      " JOIN blobs thin ON thin.uuid = t.blob_uuid WHERE t.base_uuid = b.uuid AND NOT {})",
      IsDeletedBlob("b", /*trusts_clock=*/true), IsDeletedBlob("thin", /*trusts_clock=*/true));
  return static_cast<std::uint64_t>(TRY(database.Query(sql, node)).at(0).Integer(0));
}

Result<void> EndDeletedBlobs(Database& database, std::optional<TrustedTime> now) {
  const std::string deleted = fmt::format(
      " FROM blobs WHERE {} AND NOT EXISTS (SELECT 1 FROM blob_bases t"
      " WHERE t.base_uuid = blobs.uuid)",
      IsDeletedBlob("blobs", /*trusts_clock=*/now.has_value()));
  // Each pass may free the bases of the blobs that it ends.
  for (bool has_ended_any = true; std::exchange(has_ended_any, false);) {
    for (const Row& row : TRY(database.Query("SELECT sha256" + deleted))) {
      has_ended_any |= TRY(database.Transaction<bool>([&](Session& session) -> Result<bool> {
        if (TRY(session.Execute("DELETE" + deleted + " AND sha256 = ?", row.Text(0))) == 0)
          return false;
        TRY(AddTombstone(session, row.Text(0)));
        return true;
      }));
    }
  }
  return {};
}

BackupHold::BackupHold(Database& database, const std::vector<BlobId>& blobs) : database_(database) {
  if (!blobs.empty()) log::IfFailed("holding files for the backup", Take(blobs));
}

BackupHold::~BackupHold() {
  if (until_us_ == 0) return;
  log::IfFailed("releasing the files of the backup",
                database_.Execute("UPDATE blobs SET backup_until_us = 0 WHERE backup_until_us = ?",
                                  until_us_));
}

Result<void> BackupHold::Take(const std::vector<BlobId>& blobs) {
  constexpr std::size_t kAtOnce = 100;
  until_us_ =
      TRY(database_.Query("SELECT CAST((UNIX_TIMESTAMP(NOW(6)) + 86400) * 1000000 AS SIGNED)"))
          .at(0)
          .Integer(0);
  for (const auto& some : blobs | std::views::chunk(kAtOnce)) {
    std::vector<Parameter> values;
    values.emplace_back(until_us_);
    const std::string sql = "UPDATE blobs SET backup_until_us = ? WHERE " +
                            AnyOf("uuid", std::ranges::to<std::vector>(some), values);
    TRY(database_.OnOneConnection<std::int64_t>(
        [&](Session& session) { return session.ExecuteBound(sql, values); }));
  }
  return {};
}

}  // namespace sf::store
