// SPDX-License-Identifier: Apache-2.0
// The client's side of OpenID Connect. An ID token comes only from the token endpoint, over
// verified TLS, which stands for its signature (OpenID Connect Core 1.0, section 3.1.3.7).
//
// Errors name the step that has failed, and quote no code, token or secret.
//
// Thread: HTTP (blocks).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/model/person.h"
#include "node/types/sso.h"

namespace sf::api {

/// Returns `error` with the step of single sign-on, and the node, at which it has happened.
Error AtSsoStep(std::string_view step, const NodeId& node, Error error);

/// Reads the provider's discovery document.
Result<SsoProvider> DiscoverProvider(const SsoRequest& wanted, const NodeId& self);

struct Identity {
  std::string subject;
  std::string email;                      ///< as from ReadEmail()
  std::optional<std::int64_t> auth_age;   ///< as in SsoLoginView
  std::optional<std::string> logout_url;  ///< likewise
};

/// kUnavailable if the provider does not answer, and kUnauthorized for all else.
Result<Identity> RedeemCode(const SsoProvider& provider, const SsoLoginRequest& request,
                            const NodeId& self);

}  // namespace sf::api
