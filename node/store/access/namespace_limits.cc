// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/namespace_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/number.h"
#include "node/store/instances/instance_store.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

constexpr std::int64_t kMostFailed = 10;
constexpr std::string_view kInstances =
    "instances i FORCE INDEX (by_owner) WHERE i.namespace = ? AND ";

/// The largest users of a resource, each with what it takes.
std::string UsersOf(std::string_view resource) {
  if (resource == "networks") {
    return "SELECT name, '' FROM networks WHERE namespace = ? AND state <> 'deleted'"
           " AND NOT for_jobs ORDER BY created_at LIMIT 4";
  }
  if (resource == "addresses") {
    return "SELECT i.name, f.floating FROM interfaces f JOIN instances i ON i.uuid = "
           "f.instance_uuid"
           " WHERE i.namespace = ? AND f.live = 1 AND f.floating <> '' ORDER BY i.name LIMIT 4";
  }
  if (resource == "devices") {
    return fmt::format(
        "SELECT i.name, '' FROM {}{} AND i.devices IS NOT NULL ORDER BY i.created_at LIMIT 4",
        kInstances, kTakesRoom);
  }
  const std::string_view column = resource == "cpus"     ? "i.cpus"
                                  : resource == "memory" ? "i.memory_mb"
                                  : resource == "disk"   ? "i.disk_gb"
                                                         : "''";
  const bool needs_claim = resource == "cpus" || resource == "memory";
  return fmt::format("SELECT i.name, {} FROM {}{} AND {} ORDER BY 2 DESC, i.created_at LIMIT 4",
                     column, kInstances, kTakesRoom, needs_claim ? ClaimsCpusInSql() : "TRUE");
}

/// "web1 8, db 4, ..."
Result<std::string> ListUsers(Session& session, const NamespaceId& name,
                              std::string_view resource) {
  constexpr std::size_t kShown = 3;
  const auto rows = TRY(session.Query(UsersOf(resource), name));
  std::string all;
  for (std::size_t i = 0; i < std::min(rows.size(), kShown); ++i) {
    const std::string& amount = rows[i].Text(1);
    all += (i == 0 ? "" : ", ") + rows[i].Text(0) + (amount.empty() ? "" : " (" + amount + ")");
  }
  return all + (rows.size() > kShown ? ", ..." : "");
}

// A file counts once, however many nodes have a copy, and however many differences add to it. A
// cached image counts only if it has a name, because then no node may evict it.
constexpr std::string_view kSelectCountedFiles =
    "SELECT DISTINCT b.uuid, b.size FROM artifacts a"
    " JOIN artifact_versions v ON v.artifact_uuid = a.uuid JOIN blobs b ON b.uuid = v.blob_uuid"
    " WHERE a.namespace = ? AND a.live = 1"
    " AND (a.source_url LIKE 'sf://%' OR (b.stored AND a.fetched_bytes = 0))"
    " UNION SELECT b.uuid, b.size FROM artifacts a"
    " STRAIGHT_JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
    " STRAIGHT_JOIN blobs d ON d.uuid = v.blob_uuid AND d.is_difference"
    " STRAIGHT_JOIN blob_bases t ON t.blob_uuid = d.uuid"
    " STRAIGHT_JOIN blobs b ON b.uuid = t.base_uuid WHERE a.namespace = ? AND a.live = 1";

Result<Limits> UseAndFailuresOf(Session& session, const NamespaceId& name,
                                std::int64_t file_bytes = 0) {
  static const std::string sql = fmt::format(
      "SELECT{0}, COUNT(*), (SELECT COALESCE(SUM(size), 0) FROM ({3}) files)"
      " + (SELECT COALESCE(SUM(claimed_bytes), 0) FROM uploads WHERE counts_for = ?),"
      // A deleted member of a group keeps its interfaces for its successor.
      " (SELECT COUNT(*) FROM instances o FORCE INDEX (by_owner)"
      " STRAIGHT_JOIN interfaces f ON f.instance_uuid = o.uuid WHERE o.namespace = ?"
      " AND (o.state <> 'deleted' OR (o.state = 'deleted' AND o.group_uuid > ''))"
      " AND f.live = 1 AND f.floating <> ''),"
      " (SELECT COALESCE(SUM(1 + LENGTH(routed) - LENGTH(REPLACE(routed, ' ', ''))), 0)"
      " FROM networks WHERE namespace = ? AND state <> 'deleted' AND routed <> ''),"
      " (SELECT COUNT(*) FROM networks WHERE namespace = ? AND state <> 'deleted' AND NOT "
      "for_jobs),"
      " COALESCE(SUM(JSON_LENGTH(i.devices)), 0),"
      " (SELECT COUNT(*) FROM {1}i.state = 'error' AND NOT {2}) FROM {1}{2}",
      RoomTaken("0"), kInstances, kTakesRoom, kSelectCountedFiles);
  const Row row = TRY(session.Query(sql, name, name, name, name, name, name, name, name)).at(0);
  const auto gigabyte = static_cast<std::int64_t>(kGigabyte);
  return Limits{{"cpus", row.Integer(0)},
                {"memory", row.Integer(1)},
                {"disk", row.Integer(2) + (row.Integer(4) + file_bytes + gigabyte - 1) / gigabyte},
                {"instances", row.Integer(3)},
                {"addresses", row.Integer(5) + row.Integer(6)},
                {"networks", row.Integer(7)},
                {"devices", row.Integer(8)},
                {kFailedInstances, row.Integer(9)}};
}

std::unexpected<Error> OverQuota(Shortage shortage, std::unexpected<Error> failure) {
  return WithShortage(shortage, Because(Reason::kQuotaExceeded, std::move(failure)));
}

}  // namespace

std::string_view NounOf(std::string_view resource) {
  if (resource == "cpus") return "CPU";
  if (resource == "addresses") return "floating address";
  return resource.ends_with('s') ? resource.substr(0, resource.size() - 1) : resource;
}

std::string_view UnitOf(std::string_view resource) {
  if (resource == "memory") return " MB";
  return resource == "disk" ? " GB" : "";
}

Result<Limits> LockNamespace(Session& session, const NamespaceId& name) {
  return TRY(LockNamespaceRules(session, name)).limits;
}

Result<NamespaceRules> LockNamespaceRules(Session& session, const NamespaceId& name) {
  const auto rows =
      TRY(session.Query("SELECT limited, stop_after, UNIX_TIMESTAMP(NOW(6)) FROM namespaces"
                        " WHERE name = ? AND state = 'created' LOCK IN SHARE MODE",
                        name));
  if (rows.empty()) return Fail(Code::kNotFound, "namespace {:.63} not found", name);
  NamespaceRules rules{.limits = {}, .stop_after_s = rows[0].Integer(1), .now = rows[0].Real(2)};
  if (rows[0].Integer(0) == 0) return rules;
  for (const Row& row : TRY(session.Query(
           "SELECT resource, most FROM namespace_limits WHERE namespace = ? FOR UPDATE", name))) {
    rules.limits[row.Text(0)] = row.Integer(1);
  }
  return rules;
}

Result<Limits> UseOf(Session& session, const NamespaceId& name) {
  Limits use = TRY(UseAndFailuresOf(session, name));
  use.erase(kFailedInstances);
  return use;
}

Result<std::map<BlobId, std::int64_t>> CountedFiles(Session& session, const NamespaceId& name) {
  std::map<BlobId, std::int64_t> sizes;
  for (const Row& row : TRY(session.Query(kSelectCountedFiles, name, name)))
    sizes.emplace(BlobId(row.Text(0)), row.Integer(1));
  return sizes;
}

Limits NeedsOf(const Instance& instance) {
  const InstanceSpec& spec = instance.spec;
  const bool claims_cpus = ClaimsCpus(instance);
  Limits needs{{"cpus", claims_cpus ? spec.cpus : 0},
               {"memory", claims_cpus ? spec.memory_mb : 0},
               {"disk", DiskTotalGb(instance)},
               {"instances", 1},
               {"addresses", std::ranges::count(spec.interfaces, true, &InterfaceSpec::floating)}};
  // A successor takes the place of a failed instance, and a group deletes its own.
  if (spec.replaces.empty() && instance.member.group.empty()) needs[kFailedInstances] = 1;
  std::erase_if(needs, [](const auto& need) { return need.second == 0; });
  return needs;
}

std::string FindExcess(const Limits& limits, const Limits& needs) {
  for (const auto& [resource, amount] : needs) {
    const auto limit = limits.find(resource);
    if (limit != limits.end() && amount > limit->second) return resource;
  }
  return "";
}

Result<void> CheckLimits(Session& session, const NamespaceId& name, const Limits& limits,
                         const Limits& more, std::int64_t file_bytes) {
  if (limits.empty()) return {};
  const Limits used = TRY(UseAndFailuresOf(session, name, file_bytes));
  if (more.contains(kFailedInstances) && used.at(kFailedInstances) >= kMostFailed) {
    return OverQuota(Shortage::kPermanent, Fail(Code::kNoCapacity,
                                                "namespace {} has {} failed instances, and its "
                                                "limit is {}; delete or rebuild them first",
                                                name, used.at(kFailedInstances), kMostFailed));
  }
  const std::string excess = FindExcess(limits, more);
  for (const auto& [resource, amount] : more) {
    if (!excess.empty() && resource != excess) continue;
    const auto limit = limits.find(resource);
    const std::int64_t then = used.at(resource) + amount;
    if (limit == limits.end() || then <= limit->second) continue;
    const std::string users = TRY(ListUsers(session, name, resource));
    const std::string_view unit = UnitOf(resource);
    // Without an amount, the transaction has already added what was requested.
    const Shortage shortage = excess.empty() ? Shortage::kQuota : Shortage::kPermanent;
    return OverQuota(
        amount == 0 ? Shortage::kUnset : shortage,
        Fail(Code::kNoCapacity, "{} quota exceeded in namespace {}: {}{}", NounOf(resource), name,
             amount == 0 ? fmt::format("{0}{2} needed, {1}{2} allowed", then, limit->second, unit)
                         : fmt::format("{0} of {1}{3} used, {2}{3} more requested",
                                       used.at(resource), limit->second, amount, unit),
             users.empty() ? "" : fmt::format("; used by {}", users)));
  }
  return {};
}

}  // namespace sf::store
