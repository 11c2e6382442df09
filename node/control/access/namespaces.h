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

/// A namespace that exists is returned without a change, as scripts expect.
Result<Namespace> CreateNamespace(Context& context, const Request& request,
                                  const NamespaceCreate& wanted);

/// Makes a random key. An administrator also gets a missing namespace, with its quota. All of that
/// is one transaction, so nobody can log in without the quota.
Result<InvitationView> Invite(Context& context, const Request& request, const std::string& name,
                              const InvitationRequest& wanted);

/// `changes` is a LimitsRequest as it was sent: null removes a limit, and an absent one stays.
Result<void> SetLimits(Context& context, const Namespace& space, const nlohmann::json& changes);

Result<void> SetNamespaceReach(Context& context, const NamespaceId& name,
                               const nlohmann::json& reach);

Result<void> SetPublicPorts(Context& context, const NamespaceId& name, const std::string& ports);

Result<void> AddTrust(Context& context, const Caller& caller, const NamespaceId& name,
                      const NamespaceId& other);

Result<void> EndTrust(Context& context, const Caller& caller, const NamespaceId& name,
                      const NamespaceId& other);

}  // namespace sf::control
