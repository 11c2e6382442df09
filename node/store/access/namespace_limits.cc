// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/namespace_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "node/base/number.h"
#include "node/store/access/budgets.h"
#include "node/store/access/default_quota.h"
#include "node/store/instances/instance_store.h"
#include "node/store/row_lock.h"
#include "node/types/error.h"
#include "node/types/namespace.h"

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

/// A cached image counts only if it has a name, because then no node may evict it.
constexpr std::string_view kVersionCounts =
    "(a.source_url LIKE 'sf://%' OR (b.stored AND (v.is_given OR a.fetched_bytes = 0)))";

// A file counts once, however many nodes have a copy, and however many differences add to it.
// `{0}` is the condition on a.namespace, and `{1}` is kVersionCounts.
constexpr std::string_view kSelectCountedFiles =
    "SELECT DISTINCT b.uuid, b.size FROM artifacts a"
    " JOIN artifact_versions v ON v.artifact_uuid = a.uuid JOIN blobs b ON b.uuid = v.blob_uuid"
    " WHERE {0} AND a.live = 1 AND {1}"
    " UNION SELECT b.uuid, b.size FROM artifacts a"
    " STRAIGHT_JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
    " STRAIGHT_JOIN blobs d ON d.uuid = v.blob_uuid AND d.is_difference"
    " STRAIGHT_JOIN blob_bases t ON t.blob_uuid = d.uuid"
    " STRAIGHT_JOIN blobs b ON b.uuid = t.base_uuid WHERE {0} AND a.live = 1";

std::int64_t RoundedUpToGb(std::int64_t bytes) {
  const auto gigabyte = static_cast<std::int64_t>(kGigabyte);
  return (bytes + gigabyte - 1) / gigabyte;
}

/// Returns how much the `owners` use of each resource for which `is_wanted`. Others may be 0,
/// because each sum reads all its objects of a kind. One statement serves a class of any size.
Result<Limits> SumUp(Session& session, const std::vector<NamespaceId>& owners,
                     const std::function<bool(const char*)>& is_wanted,
                     std::int64_t file_bytes = 0) {
  std::vector<Parameter> names;
  const std::string among = AnyOf("", owners, names);
  const std::string owned = "namespace" + among;
  // A deleted member of a group keeps its interfaces for its successor.
  const std::string addresses = fmt::format(
      "(SELECT COUNT(*) FROM instances o FORCE INDEX (by_owner)"
      " STRAIGHT_JOIN interfaces f ON f.instance_uuid = o.uuid WHERE o.{0}"
      " AND (o.state <> 'deleted' OR (o.state = 'deleted' AND o.group_uuid > ''))"
      " AND f.live = 1 AND f.floating <> '')"
      " + (SELECT COALESCE(SUM(1 + LENGTH(routed) - LENGTH(REPLACE(routed, ' ', ''))), 0)"
      " FROM networks WHERE {0} AND state <> 'deleted' AND routed <> '')",
      owned);
  const auto networks = [&owned](std::string_view condition) {
    return fmt::format("(SELECT COUNT(*) FROM networks WHERE {} AND state <> 'deleted' AND {})",
                       owned, condition);
  };
  const std::string files = fmt::format(
      "(SELECT COALESCE(SUM(size), 0) FROM ({}) files)"
      " + (SELECT COALESCE(SUM(claimed_bytes), 0) FROM uploads WHERE counts_for{})",
      fmt::format(kSelectCountedFiles, "a." + owned, kVersionCounts), among);
  const std::string instances =
      fmt::format("instances i FORCE INDEX (by_owner) WHERE i.{} AND ", owned);
  const std::string failed =
      fmt::format("(SELECT COUNT(*) FROM {}i.state = 'error' AND NOT {})", instances, kTakesRoom);
  const std::string of_instances = fmt::format(
      "{}, COUNT(*), COALESCE(SUM(JSON_LENGTH(i.devices)), 0){} FROM {}{}", RoomTaken("0"),
      SumsOfReservations({"quota_cpus", "quota_memory_mb", "quota_disk_gb", "quota_devices"},
                         "r." + owned),
      instances, kTakesRoom);
  const auto sum = [&is_wanted](const char* resource, std::string_view sql) -> std::string_view {
    return is_wanted(resource) ? sql : "0";
  };
  const bool reads_instances =
      std::ranges::any_of(std::array{"cpus", "memory", "disk", "instances", "devices"}, is_wanted);
  const std::string sql = fmt::format(
      "SELECT {}, {}, {}, {}, {},{}", sum("addresses", addresses),
      sum("networks", networks("NOT for_jobs")), sum(kFailedInstances, failed), sum("disk", files),
      sum(kGateways, networks("floating_gateway <> '' AND NOT for_jobs")),
      reads_instances ? of_instances : " 0, 0, 0, 0, 0, 0, 0, 0, 0");
  const auto marks = static_cast<std::size_t>(std::ranges::count(sql, '?'));
  std::vector<Parameter> values;
  while (values.size() < marks) values.append_range(names);
  const Row row = TRY(session.QueryBound(sql, values)).at(0);
  return Limits{
      {"addresses", row.Integer(0)},
      {"networks", row.Integer(1)},
      {kFailedInstances, row.Integer(2)},
      {kGateways, row.Integer(4)},
      {"cpus", row.Integer(5) + row.Integer(10)},
      {"memory", row.Integer(6) + row.Integer(11)},
      {"disk", row.Integer(7) + row.Integer(12) + RoundedUpToGb(row.Integer(3) + file_bytes)},
      {"instances", row.Integer(8)},
      {"devices", row.Integer(9) + row.Integer(13)}};
}

std::unexpected<Error> OverQuota(Shortage shortage, std::unexpected<Error> failure) {
  return WithShortage(shortage, Because(Reason::kQuotaExceeded, std::move(failure)));
}

/// Without an `amount`, the transaction has already added what was requested.
std::unexpected<Error> Exceeded(const NamespaceId& name, std::string_view resource,
                                std::int64_t used, std::int64_t limit, std::int64_t amount,
                                std::string_view remark) {
  const std::string_view unit = UnitOf(resource);
  const Shortage shortage = amount > limit ? Shortage::kPermanent : Shortage::kQuota;
  return OverQuota(
      amount == 0 ? Shortage::kUnset : shortage,
      Fail(Code::kNoCapacity, "{} quota exceeded in namespace {}: {}{}", NounOf(resource), name,
           amount == 0 ? fmt::format("{0}{2} needed, {1}{2} allowed", used, limit, unit)
                       : fmt::format("{0} of {1}{3} used, {2}{3} more requested", used, limit,
                                     amount, unit),
           remark));
}

std::string ExplainDefault(std::string_view resource, const Quota& quota) {
  static const std::map<std::string_view, std::pair<const char*, const char*>> kWords = {
      {"cpus", {"CPUs", "--cpus N"}},
      {"memory", {"memory", "--memory SIZE"}},
      {"disk", {"disk space", "--disk SIZE"}},
      {"addresses", {"floating addresses, and each network with NAT takes one", "--addresses N"}},
      {kGateways,
       {"floating addresses, and each network with NAT takes one", "--addresses N --networks N"}}};
  const auto [supply, flags] = kWords.at(resource);
  return fmt::format(
      "; by default, {0}{1} may use half of the cluster's {2}; an administrator can "
      "change that with: sf namespace limit {0} {3}",
      quota.top, quota.includes_children ? " and its children" : "", supply, flags);
}

Result<void> CheckDefaultQuota(Session& session, const NamespaceId& name, const Limits& more,
                               std::int64_t file_bytes) {
  const auto is_requested = [&more](const char* resource) { return more.contains(resource); };
  if (std::ranges::none_of(kDefaultQuotaResources, is_requested) && !is_requested(kGateways))
    return {};
  auto quotas = TRY(QuotasOf(session, name));
  std::erase_if(quotas, [&more](const auto& one) {
    return !one.second.by_default || !more.contains(one.first);
  });
  // A request that can never fit must name that resource, or its client would wait.
  const auto never_fits = [&more](const auto& one) {
    return more.at(one.first) > one.second.by_default;
  };
  if (std::ranges::any_of(quotas, never_fits)) std::erase_if(quotas, std::not_fn(never_fits));

  const auto is_wanted = [&quotas](const std::string& resource) {
    const bool is_of_pool = resource == "addresses" || resource == kGateways;
    return is_of_pool ? quotas.contains("addresses") || quotas.contains(kGateways)
                      : quotas.contains(resource);
  };
  std::map<bool, Limits> sums;  // with and without the children
  for (const auto& [resource, quota] : quotas) {
    if (!sums.contains(quota.includes_children)) {
      if (quota.top != name) TRY(LockRow(session, kNamespaceRows, quota.top));
      Limits sum = TRY(SumUp(session, TRY(SharersOf(session, quota)), is_wanted, file_bytes));
      sum["addresses"] += sum[kGateways];
      sum[kGateways] = sum["addresses"];
      sums[quota.includes_children] = std::move(sum);
    }
    const std::int64_t used = sums[quota.includes_children][resource];
    const std::int64_t most = quota.by_default.value_or(0);
    if (used + more.at(resource) > most)
      return Exceeded(name, resource, used, most, more.at(resource),
                      ExplainDefault(resource, quota));
  }
  return {};
}

}  // namespace

std::string_view NounOf(std::string_view resource) {
  if (resource == "cpus") return "CPU";
  if (resource == "addresses" || resource == kGateways) return "floating address";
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
  TRY(LockRow(session, kNamespaceRows, name));
  const auto rows =
      TRY(session.Query("SELECT n.stop_after, UNIX_TIMESTAMP(NOW(6)), l.resource, l.most,"
                        " n.nested_virtualization FROM namespaces n"
                        " LEFT JOIN namespace_limits l ON l.namespace = n.name"
                        " WHERE n.name = ? AND n.state = 'created'",
                        name));
  if (rows.empty()) return Fail(Code::kNotFound, "namespace {:.63} not found", name);
  NamespaceRules rules{.limits = {},
                       .stop_after_s = rows[0].Integer(0),
                       .nested_virtualization = rows[0].Integer(4) != 0,
                       .now = rows[0].Real(1)};
  for (const Row& row : rows) {
    if (!row.IsNull(2)) rules.limits[row.Text(2)] = row.Integer(3);
  }
  return rules;
}

Result<Limits> UseOf(Session& session, const NamespaceId& name) {
  Limits use = TRY(SumUp(session, {name}, [](const char*) { return true; }));
  use.erase(kFailedInstances);
  use.erase(kGateways);
  return use;
}

Result<bool> CountsForQuota(Session& session, const NamespaceId& name, const BlobId& blob) {
  static const std::string sql = fmt::format(
      "SELECT 1 FROM blobs b STRAIGHT_JOIN artifact_versions v ON v.blob_uuid = b.uuid"
      " STRAIGHT_JOIN artifacts a ON a.uuid = v.artifact_uuid"
      " WHERE b.uuid = ? AND a.namespace = ? AND a.live = 1 AND {}"
      " UNION SELECT 1 FROM blob_bases t"
      " STRAIGHT_JOIN blobs d ON d.uuid = t.blob_uuid AND d.is_difference"
      " STRAIGHT_JOIN artifact_versions v ON v.blob_uuid = d.uuid"
      " STRAIGHT_JOIN artifacts a ON a.uuid = v.artifact_uuid"
      " WHERE t.base_uuid = ? AND a.namespace = ? AND a.live = 1",
      kVersionCounts);
  return !TRY(session.Query(sql, blob, name, blob, name)).empty();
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
  // A request that can never fit must name that limit, or its client would wait.
  const std::string excess = FindExcess(limits, more);
  if (excess.empty()) TRY(CheckDefaultQuota(session, name, more, file_bytes));
  if (limits.empty()) return {};
  const auto is_checked = [&](const std::string& resource) {
    return more.contains(resource) && (limits.contains(resource) || resource == kFailedInstances);
  };
  const Limits used = TRY(SumUp(session, {name}, is_checked, file_bytes));
  if (more.contains(kFailedInstances) && used.at(kFailedInstances) >= kMostFailed) {
    return OverQuota(Shortage::kPermanent, Fail(Code::kNoCapacity,
                                                "namespace {} has {} failed instances, and its "
                                                "limit is {}; delete or rebuild them first",
                                                name, used.at(kFailedInstances), kMostFailed));
  }
  for (const auto& [resource, amount] : more) {
    if (!excess.empty() && resource != excess) continue;
    const auto limit = limits.find(resource);
    if (limit == limits.end() || used.at(resource) + amount <= limit->second) continue;
    const std::string users = TRY(ListUsers(session, name, resource));
    return Exceeded(name, resource, used.at(resource), limit->second, amount,
                    users.empty() ? "" : "; used by " + users);
  }
  return {};
}

}  // namespace sf::store
