// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <vector>

#include "node/model/namespace.h"
#include "node/store/sql/database.h"

// The quotas of a namespace's children together fit its budget. That is checked whenever a quota or
// a budget is set, so a child's creates need only its own quota.
namespace sf::store {

/// Returns an empty name if it has none.
Result<NamespaceId> ParentOf(Session& session, const NamespaceId& name);
Result<std::vector<NamespaceId>> ChildrenOf(Session& session, const NamespaceId& parent);

/// Returns the budget of `parent`, and its own limits for the resources that the budget lacks.
/// It is empty without a budget.
Result<Limits> EffectiveBudget(Session& session, const NamespaceId& parent);

/// Returns what its children count for: each with the larger of its quota and its use.
Result<Limits> AssignedBy(Session& session, const NamespaceId& parent);

/// Runs `change`, and returns kNoCapacity if that takes the children further past the budget. The
/// caller has locked the row of `parent`, and that of a child whose quota it changes.
Result<void> WithinBudget(Session& session, const NamespaceId& parent,
                          const std::function<Result<void>()>& change);

}  // namespace sf::store
