// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/default_quota.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "node/base/netblock.h"
#include "node/base/text.h"
#include "node/model/network.h"
#include "node/store/access/budgets.h"

namespace sf::store {
namespace {

constexpr std::array kResources = {"cpus", "memory", "disk", "addresses", kGateways};

std::string FlagColumnOf(std::string_view resource) {
  if (resource == kGateways) resource = "addresses";
  return fmt::format("has_default_{}", resource == "disk" ? "quota" : resource);
}

/// Whether limits or a budget for the `limited` resources take the place of a default.
bool ReplacesDefault(const std::vector<std::string>& limited, std::string_view resource) {
  if (resource != kGateways) return std::ranges::contains(limited, resource);
  return std::ranges::contains(limited, "addresses") && std::ranges::contains(limited, "networks");
}

struct Halves {
  Limits amounts;
  std::vector<std::string> budgeted;  ///< the resources in the budget of the namespace
};

Result<Halves> ReadHalves(Session& session, const NamespaceId& top) {
  const Row row =
      TRY(session.Query(
              "SELECT SUM(cpu_limit), SUM(memory_limit_mb), SUM(disk_limit_gb),"
              " (SELECT netblock FROM networks WHERE uuid = ?),"
              " (SELECT GROUP_CONCAT(resource) FROM namespace_budgets WHERE namespace = ?)"
              " FROM nodes WHERE state <> 'deleted'",
              kFloatingNetwork, top))
          .at(0);
  Halves halves{.amounts = {{"cpus", row.Integer(0) / 2},
                            {"memory", row.Integer(1) / 2},
                            {"disk", row.Integer(2) / 2}},
                .budgeted = {}};
  // The netblock's own address, its router's and broadcast are not given out.
  constexpr std::int64_t kUnusable = 3;
  if (const auto floating = Netblock::Parse(row.Text(3))) {
    halves.amounts["addresses"] = halves.amounts[kGateways] =
        std::max<std::int64_t>((static_cast<std::int64_t>(floating->size()) - kUnusable) / 2, 1);
  }
  if (!row.IsNull(4)) halves.budgeted = SplitAt(row.Text(4), ',');
  return halves;
}

}  // namespace

std::optional<std::int64_t> Quota::Lowest() const {
  if (limit && by_default) return std::min(*limit, *by_default);
  return limit ? limit : by_default;
}

Result<std::map<std::string, Quota>> QuotasOf(Session& session, const NamespaceId& name) {
  static const std::string sql = fmt::format(
      "SELECT t.name, l.namespace, l.resource, l.most, {} FROM namespaces t"
      " LEFT JOIN namespace_limits l ON l.namespace IN (t.name, ?)"
      " WHERE t.name = COALESCE((SELECT parent FROM namespace_children WHERE namespace = ?), ?)",
      fmt::join(kResources | std::views::transform(FlagColumnOf), ", "));
  const auto rows = TRY(session.Query(sql, name, name, name));
  std::map<std::string, Quota> quotas;
  std::optional<Halves> halves;
  std::vector<std::string> limited_at_top;
  for (const Row& row : rows) {
    if (row.Text(1) == row.Text(0)) limited_at_top.push_back(row.Text(2));
    if (row.Text(1) == name.value) quotas[row.Text(2)].limit = row.Integer(3);
  }
  std::size_t column = 4;
  for (const std::string resource : kResources) {
    Quota& quota = quotas[resource];
    if (rows.empty()) continue;
    quota.top = NamespaceId(rows[0].Text(0));
    if (rows[0].Integer(column++) == 0 || ReplacesDefault(limited_at_top, resource)) continue;
    if (!halves) halves = TRY(ReadHalves(session, quota.top));
    quota.includes_children =
        !halves->budgeted.empty() && !ReplacesDefault(halves->budgeted, resource);
    if ((quota.top == name || quota.includes_children) && halves->amounts.contains(resource))
      quota.by_default = halves->amounts.at(resource);
  }
  return quotas;
}

Result<std::vector<NamespaceId>> SharersOf(Session& session, const Quota& quota) {
  std::vector<NamespaceId> names;
  if (quota.includes_children) names = TRY(ChildrenOf(session, quota.top));
  names.push_back(quota.top);
  return names;
}

Result<void> SetHasDefault(Session& session, const NamespaceId& name, std::string_view resource,
                           bool has_default) {
  TRY(session.Execute(
      fmt::format("UPDATE namespaces SET {} = ? WHERE name = ?", FlagColumnOf(resource)),
      has_default, name));
  return {};
}

}  // namespace sf::store
