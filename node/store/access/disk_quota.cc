// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/disk_quota.h"

#include <algorithm>
#include "node/store/access/budgets.h"

namespace sf::store {

std::optional<std::int64_t> DiskQuota::Lowest() const {
  if (limit && by_default) return std::min(*limit, *by_default);
  return limit ? limit : by_default;
}

Result<DiskQuota> DiskQuotaOf(Session& session, const NamespaceId& name) {
  // Release 0.7.0 sets a limit without clearing has_default_quota.
  const auto rows = TRY(session.Query(
      "SELECT own.most, t.name, t.has_default_quota AND l.most IS NULL FROM namespaces t"
      " LEFT JOIN namespace_limits own ON own.namespace = ? AND own.resource = 'disk'"
      " LEFT JOIN namespace_limits l ON l.namespace = t.name AND l.resource = 'disk'"
      " WHERE t.name = COALESCE((SELECT parent FROM namespace_children WHERE namespace = ?), ?)",
      name, name, name));
  if (rows.empty()) return DiskQuota();
  DiskQuota quota{.top = NamespaceId(rows[0].Text(1))};
  if (!rows[0].IsNull(0)) quota.limit = rows[0].Integer(0);
  if (rows[0].Integer(2) == 0) return quota;

  const auto budget =
      TRY(session.Query("SELECT resource FROM namespace_budgets WHERE namespace = ?", quota.top));
  const auto limits_disks = [](const Row& row) { return row.Text(0) == "disk"; };
  quota.includes_children = !budget.empty() && std::ranges::none_of(budget, limits_disks);
  if (quota.top != name && !quota.includes_children) return quota;
  const auto half =
      TRY(session.Query("SELECT SUM(disk_limit_gb) DIV 2 FROM nodes WHERE state <> 'deleted'"));
  quota.by_default = half.at(0).Integer(0);
  return quota;
}

Result<std::vector<NamespaceId>> SharersOf(Session& session, const DiskQuota& quota) {
  std::vector<NamespaceId> names;
  if (quota.includes_children) names = TRY(ChildrenOf(session, quota.top));
  names.push_back(quota.top);
  return names;
}

}  // namespace sf::store
