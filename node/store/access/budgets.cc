// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/budgets.h"

#include <algorithm>
#include <map>

#include "node/store/access/namespace_limits.h"
#include "node/types/error.h"

namespace sf::store {
namespace {

using LimitsByChild = std::map<NamespaceId, Limits>;

std::int64_t AmountOf(const Limits& amounts, std::string_view resource) {
  const auto found = amounts.find(resource);
  return found == amounts.end() ? 0 : found->second;
}

Result<LimitsByChild> QuotasOfChildren(Session& session, const NamespaceId& parent) {
  LimitsByChild quotas;
  for (const NamespaceId& child : TRY(ChildrenOf(session, parent))) quotas[child] = {};
  for (const Row& row :
       TRY(session.Query("SELECT l.namespace, l.resource, l.most FROM namespace_children c"
                         " JOIN namespace_limits l ON l.namespace = c.namespace WHERE c.parent = ?",
                         parent))) {
    quotas[NamespaceId(row.Text(0))][row.Text(1)] = row.Integer(2);
  }
  return quotas;
}

Result<LimitsByChild> UsesOf(Session& session, const LimitsByChild& children) {
  LimitsByChild uses;
  for (const auto& [child, quota] : children) uses[child] = TRY(UseOf(session, child));
  return uses;
}

Limits Sum(const LimitsByChild& quotas, const LimitsByChild& uses) {
  Limits sum = {{kChildCount, std::ssize(quotas)}};
  for (const char* const resource : kLimited) {
    std::int64_t& total = sum[resource];
    for (const auto& [child, quota] : quotas) {
      const auto use = uses.find(child);
      total += std::max(AmountOf(quota, resource),
                        use == uses.end() ? 0 : AmountOf(use->second, resource));
    }
  }
  sum.erase("devices");
  return sum;
}

std::int64_t ExcessOf(const Limits& assigned, const Limits& budget, const std::string& resource) {
  if (!budget.contains(resource)) return 0;
  return std::max<std::int64_t>(0, assigned.at(resource) - budget.at(resource));
}

std::unexpected<Error> OverBudget(std::unexpected<Error> failure) {
  return WithShortage(Shortage::kPermanent, Because(Reason::kQuotaExceeded, std::move(failure)));
}

Result<void> CheckAllAreLimited(const NamespaceId& parent, const LimitsByChild& quotas,
                                const std::string& resource) {
  for (const auto& [child, quota] : quotas) {
    if (quota.contains(resource)) continue;
    return OverBudget(Fail(Code::kNoCapacity,
                           "a budget for {0} in {1} requires a limit in every child, but {2} would "
                           "have none; set one with: sf namespace limit {2} --{0} AMOUNT",
                           resource, parent, child));
  }
  return {};
}

/// Explains a sum that is larger than the quotas.
std::string NameOveruse(const LimitsByChild& quotas, const LimitsByChild& uses,
                        const std::string& resource) {
  for (const auto& [child, use] : uses) {
    const std::int64_t used = AmountOf(use, resource);
    if (used > AmountOf(quotas.at(child), resource))
      return fmt::format("; {} is over its quota, so its usage of {}{} is counted", child, used,
                         UnitOf(resource));
  }
  return "";
}

}  // namespace

Result<NamespaceId> ParentOf(Session& session, const NamespaceId& name) {
  const auto rows =
      TRY(session.Query("SELECT parent FROM namespace_children WHERE namespace = ?", name));
  return rows.empty() ? NamespaceId() : NamespaceId(rows[0].Text(0));
}

Result<std::vector<NamespaceId>> ChildrenOf(Session& session, const NamespaceId& parent) {
  std::vector<NamespaceId> children;
  for (const Row& row : TRY(session.Query(
           "SELECT c.namespace FROM namespace_children c JOIN namespaces n ON n.name = c.namespace"
           " WHERE c.parent = ? AND n.state = 'created' ORDER BY c.namespace",
           parent))) {
    children.emplace_back(row.Text(0));
  }
  return children;
}

Result<Limits> EffectiveBudget(Session& session, const NamespaceId& parent) {
  Limits budget;
  for (const Row& row : TRY(session.Query(
           "SELECT resource, most FROM namespace_budgets WHERE namespace = ?", parent))) {
    budget[row.Text(0)] = row.Integer(1);
  }
  if (budget.empty()) return budget;
  for (const Row& row : TRY(session.Query("SELECT resource, most FROM namespace_limits"
                                          " WHERE namespace = ? AND resource <> 'devices'",
                                          parent))) {
    budget.try_emplace(row.Text(0), row.Integer(1));
  }
  return budget;
}

Result<Limits> AssignedBy(Session& session, const NamespaceId& parent) {
  const LimitsByChild quotas = TRY(QuotasOfChildren(session, parent));
  return Sum(quotas, TRY(UsesOf(session, quotas)));
}

// The use of the other children may change meanwhile, but it cannot grow past their quotas.
Result<void> WithinBudget(Session& session, const NamespaceId& parent,
                          const std::function<Result<void>()>& change) {
  const Limits old_budget = TRY(EffectiveBudget(session, parent));
  const LimitsByChild old_quotas = TRY(QuotasOfChildren(session, parent));
  TRY(change());
  const LimitsByChild quotas = TRY(QuotasOfChildren(session, parent));
  const LimitsByChild uses = TRY(UsesOf(session, quotas));
  const Limits budget = TRY(EffectiveBudget(session, parent));
  const Limits before = Sum(old_quotas, uses);
  const Limits after = Sum(quotas, uses);
  for (const auto& [resource, most] : budget) {
    if (resource != kChildCount) TRY(CheckAllAreLimited(parent, quotas, resource));
    if (ExcessOf(after, budget, resource) <= ExcessOf(before, old_budget, resource)) continue;
    return OverBudget(
        Fail(Code::kNoCapacity,
             "the children of {0} would exceed its {1} budget: {2}{4} needed, {3}{4} allowed{5}",
             parent, NounOf(resource), after.at(resource), most, UnitOf(resource),
             NameOveruse(quotas, uses, resource)));
  }
  return {};
}

}  // namespace sf::store
