// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/leftovers.h"

#include "node/base/number.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

struct LeftoverRule {
  std::string_view bytes;  ///< This SQL sums them up for a namespace.
  std::string_view noun;
  std::string_view remedy;
};

LeftoverRule RuleFor(Leftover kind) {
  switch (kind) {
    case Leftover::kLostDisks:
      return {"SELECT SUM(bytes) FROM lost_disks WHERE namespace = ?", "disks in lost-found",
              "ask an administrator to delete them"};
    case Leftover::kAgentFiles:
      return {
          "SELECT SUM(bytes) FROM (SELECT MAX(bytes) AS bytes FROM agent_operation_blobs"
          " WHERE namespace = ? GROUP BY blob_uuid) files",
          "files of agent operations", "they are deleted after a day; sf cp uses no quota"};
    case Leftover::kFetchedFiles: break;
  }
  return {
      "SELECT SUM(size) FROM blobs WHERE virtual_size = 0 AND uuid IN (SELECT v.blob_uuid"
      " FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
      " WHERE a.namespace = ? AND a.live = 1 AND a.fetched_bytes > 0)",
      "fetched files that are not disk images", "delete their artifacts"};
}

}  // namespace

Result<std::optional<std::int64_t>> RoomFor(Session& session, const NamespaceId& name,
                                            Leftover kind, std::int64_t needed) {
  const LeftoverRule rule = RuleFor(kind);
  const auto rows = TRY(session.Query(
      fmt::format(
          "SELECT most, ({}) FROM namespace_limits WHERE namespace = ? AND resource = 'disk'",
          rule.bytes),
      name, name));
  constexpr auto kUnit = static_cast<std::int64_t>(kGigabyte);
  if (rows.empty() || rows[0].Integer(0) > INT64_MAX / kUnit) return std::nullopt;
  const std::int64_t room = rows[0].Integer(0) * kUnit - rows[0].Integer(1);
  if (room >= needed) return room;
  const double used_gb = static_cast<double>(rows[0].Integer(1)) / static_cast<double>(kUnit);
  // Callers that do not know the size ask for one byte.
  const std::string more = needed > 1 ? fmt::format(", {} more bytes requested", needed) : "";
  return Because(Reason::kQuotaExceeded,
                 Fail(Code::kNoCapacity,
                      "disk quota exceeded for {} in namespace {}: {:.2f} of {} GB used{}; {}",
                      rule.noun, name, used_gb, rows[0].Integer(0), more, rule.remedy));
}

Result<void> CheckRoomForAgentFile(Database& database, const NamespaceId& name,
                                   std::int64_t bytes) {
  return database.OnOneConnection<void>([&](Session& session) -> Result<void> {
    // This sum needs no temporary table. It is too high if operations share a file.
    const auto may_exceed = TRY(session.Query(
        "SELECT 1 FROM namespace_limits l WHERE namespace = ? AND resource = 'disk' AND most <="
        " (SELECT (COALESCE(SUM(bytes), 0) + ?) DIV ? FROM agent_operation_blobs r"
        " WHERE r.namespace = l.namespace)",
        name, bytes, kGigabyte));
    if (!may_exceed.empty()) TRY(RoomFor(session, name, Leftover::kAgentFiles, bytes));
    return {};
  });
}

Result<bool> KeepDisksFor(Database& database, const BlobId& snapshot) {
  return TRY(database.Execute(
             "UPDATE snapshots SET keeps_disks = TRUE WHERE blob_uuid = ? AND state = 'error'"
             " AND created_at > UNIX_TIMESTAMP(NOW(6) - INTERVAL 1 HOUR)",
             snapshot)) > 0;
}

Result<void> RecordLostDisks(Database& database, const NodeId& node,
                             const std::map<NamespaceId, std::uint64_t>& bytes) {
  return database.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute("DELETE FROM lost_disks WHERE node = ?", node));
    for (const auto& [name, sum] : bytes)
      TRY(session.Execute("INSERT INTO lost_disks (node, namespace, bytes) VALUES (?, ?, ?)", node,
                          name, sum));
    return {};
  });
}

}  // namespace sf::store
