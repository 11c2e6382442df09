// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "node/control/context.h"
#include "node/model/namespace.h"
#include "node/types/namespace.h"

namespace sf::control {

/// Returns kNotFound unless the namespace exists, and the caller manages it.
Result<Namespace> FindNamespace(const Context& context, const Caller& caller,
                                const std::string& name);

/// Like FindNamespace(), but returns kForbidden unless the caller governs it.
Result<Namespace> FindGovernedNamespace(const Context& context, const Caller& caller,
                                        const std::string& name);

/// A namespace that exists is returned without a change, as scripts expect. But a child that was
/// asked for is never a namesake: that is kConflict.
Result<Namespace> CreateNamespace(Context& context, const Request& request,
                                  const NamespaceCreate& wanted);

/// Makes a random key. An administrator or a parent also gets a missing namespace, with its quota.
/// All of that is one transaction, so nobody can log in without the quota.
Result<InvitationView> Invite(Context& context, const Request& request, const std::string& name,
                              const InvitationRequest& wanted);

/// The body is a LimitsRequest as it was sent: null removes a limit, and an absent one stays.
Result<void> SetLimits(Context& context, const Request& request, const std::string& name);
/// Likewise, `changes` is a BudgetRequest.
Result<void> SetBudget(Context& context, const NamespaceId& name, const nlohmann::json& changes);

Result<void> SetNamespaceReach(Context& context, const NamespaceId& name,
                               const nlohmann::json& reach);
/// Sets the list that new namespaces copy, and returns it. It cannot allow everything.
Result<Reach> SetDefaultReach(Context& context, const nlohmann::json& list);

/// 0 ends the setting.
Result<void> SetStopAfter(Context& context, const NamespaceId& name, std::int64_t seconds);
Result<void> SetPublicPorts(Context& context, const NamespaceId& name, const std::string& ports);

Result<void> AddTrust(Context& context, const Caller& caller, const Namespace& space,
                      const NamespaceId& other);

Result<void> EndTrust(Context& context, const Caller& caller, const Namespace& space,
                      const NamespaceId& other);

}  // namespace sf::control
