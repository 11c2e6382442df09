// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/leftovers.h"

#include <algorithm>
#include <vector>

#include "node/base/number.h"
#include "node/store/access/default_quota.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

constexpr auto kUnit = static_cast<std::int64_t>(kGigabyte);

struct LeftoverRule {
  std::string_view bytes;  ///< This SQL sums them up. `{}` compares with the namespaces.
  std::string_view noun;
  std::string_view remedy;
};

LeftoverRule RuleFor(Leftover kind) {
  switch (kind) {
    case Leftover::kLostDisks:
      return {"SELECT SUM(bytes) FROM lost_disks WHERE namespace {}", "disks in lost-found",
              "ask an administrator to delete them"};
    case Leftover::kAgentFiles:
      return {
          "SELECT SUM(bytes) FROM (SELECT MAX(bytes) AS bytes FROM agent_operation_blobs"
          " WHERE namespace {} GROUP BY blob_uuid) files",
          "files of agent operations", "they are deleted after a day; sf cp uses no quota"};
    case Leftover::kFetchedFiles: break;
  }
  return {
      "SELECT SUM(size) FROM blobs WHERE virtual_size = 0 AND uuid IN (SELECT v.blob_uuid"
      " FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
      " WHERE a.namespace {} AND a.live = 1 AND a.fetched_bytes > 0 AND NOT v.is_given)",
      "fetched files that are not disk images", "delete their artifacts"};
}

/// A quota, and the namespaces that share it.
struct Allowance {
  std::int64_t gb;
  std::vector<NamespaceId> owners;
};

Result<std::vector<Allowance>> AllowancesOf(Session& session, const NamespaceId& name) {
  const Quota quota = TRY(QuotasOf(session, name)).at("disk");
  std::vector<Allowance> all;
  if (quota.limit && *quota.limit <= INT64_MAX / kUnit) all.push_back({*quota.limit, {name}});
  if (!quota.by_default) return all;
  std::vector<NamespaceId> sharers = TRY(SharersOf(session, quota));
  all.push_back({*quota.by_default, std::move(sharers)});
  return all;
}

Result<std::int64_t> SumOver(Session& session, std::string_view sql, const Allowance& allowance) {
  std::vector<Parameter> values;
  const std::string owners = AnyOf("", allowance.owners, values);
  return TRY(session.QueryBound(fmt::format(fmt::runtime(sql), owners), values)).at(0).Integer(0);
}

Result<std::int64_t> RoomWithin(Session& session, const Allowance& allowance, Leftover kind,
                                std::int64_t needed) {
  const LeftoverRule rule = RuleFor(kind);
  const std::int64_t used = TRY(SumOver(session, rule.bytes, allowance));
  const std::int64_t room = allowance.gb * kUnit - used;
  if (room >= needed) return room;
  const double used_gb = static_cast<double>(used) / static_cast<double>(kUnit);
  // Callers that do not know the size ask for one byte.
  const std::string more = needed > 1 ? fmt::format(", {} more bytes requested", needed) : "";
  return Because(
      Reason::kQuotaExceeded,
      Fail(Code::kNoCapacity,
           "disk quota exceeded for {} in namespace {}{}: {:.2f} of {} GB used{}; {}", rule.noun,
           allowance.owners.back(), allowance.owners.size() > 1 ? " and its children" : "", used_gb,
           allowance.gb, more, rule.remedy));
}

}  // namespace

Result<std::optional<std::int64_t>> RoomFor(Session& session, const NamespaceId& name,
                                            Leftover kind, std::int64_t needed) {
  std::optional<std::int64_t> least;
  for (const Allowance& allowance : TRY(AllowancesOf(session, name))) {
    const std::int64_t room = TRY(RoomWithin(session, allowance, kind, needed));
    least = std::min(least.value_or(room), room);
  }
  return least;
}

Result<void> CheckRoomForAgentFile(Database& database, const NamespaceId& name,
                                   std::int64_t bytes) {
  return database.OnOneConnection<void>([&](Session& session) -> Result<void> {
    // This sum needs no temporary table. It is too high if operations share a file.
    constexpr std::string_view kAtMost =
        "SELECT SUM(bytes) FROM agent_operation_blobs WHERE namespace {}";
    for (const Allowance& allowance : TRY(AllowancesOf(session, name))) {
      if (TRY(SumOver(session, kAtMost, allowance)) + bytes > allowance.gb * kUnit)
        TRY(RoomWithin(session, allowance, Leftover::kAgentFiles, bytes));
    }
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
