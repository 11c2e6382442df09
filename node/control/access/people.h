// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/person.h"
#include "node/types/namespace.h"

namespace sf::control {

/// Returns kConflict, with the remedy, if single sign-on is off.
Result<void> CheckIsSet(const SsoProvider& provider);

/// A provider without an issuer turns single sign-on off.
Result<void> SetSsoProvider(Context& context, const Request& request, const SsoProvider& provider);

/// Checks the invitation of a person to `space`, and returns her key. Call it in a transaction.
Result<NamespaceKey> AdmitPerson(Context& context, const Request& request, const Namespace& space,
                                 const std::string& email, const KeyRights& wanted);

/// Returns the keys of the account `subject`, which has proved that it has the address `email`.
/// It links new invitations to that account. kForbidden says why there are no keys, and
/// kUnauthorized that the provider's proof is too weak for a first login.
Result<std::vector<store::Membership>> ClaimInvitations(Context& context,
                                                        const SsoProvider& provider,
                                                        const std::string& email,
                                                        const std::string& subject);

}  // namespace sf::control
