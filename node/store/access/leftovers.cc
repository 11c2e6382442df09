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
              "ask an administrator to delete them, or wait for seven days"};
    case Leftover::kAgentFiles:
      return {
          "SELECT SUM(size) FROM blobs WHERE uuid IN (SELECT r.blob_uuid FROM agent_operations o"
          " JOIN agent_operation_blobs r ON r.operation_uuid = o.uuid WHERE o.namespace = ?)",
          "files of agent operations", "they are deleted after a day, and sf cp needs no room"};
    case Leftover::kFetchedFiles: break;
  }
  return {
      "SELECT SUM(size) FROM blobs WHERE virtual_size = 0 AND uuid IN (SELECT v.blob_uuid"
      " FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
      " WHERE a.namespace = ? AND a.live = 1 AND a.fetched_bytes > 0)",
      "fetched files that are no disk images", "delete their artifacts"};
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
  return Because(
      Reason::kQuotaExceeded,
      Fail(Code::kNoCapacity, "the {} of namespace {} would exceed its limit of {} GB of disk; {}",
           rule.noun, name, rows[0].Integer(0), rule.remedy));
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
