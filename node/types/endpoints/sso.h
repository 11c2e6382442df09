// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/types/endpoints/endpoint.h"
#include "node/types/sso.h"

namespace sf::endpoints {

inline constexpr Endpoint<Empty, SsoView> kGetSso = {{.id = "getSso",
                                                      .method = kGet,
                                                      .path = "/auth/sso",
                                                      .summary = "Get the OpenID Connect provider",
                                                      .access = Access::kPublic}};

inline constexpr Endpoint<SsoRequest, SsoView> kSetSso = {
    {.id = "setSso",
     .method = kPut,
     .path = "/auth/sso",
     .summary = "Set the OpenID Connect provider, and read its discovery document. People who have "
                "logged in through another issuer must be invited again.",
     .access = Access::kAdmin,
     .repeat = Repeat::kSafe,
     .errors = {403, 409},
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<Empty, Empty> kUnsetSso = {
    {.id = "unsetSso",
     .method = kDelete,
     .path = "/auth/sso",
     .summary = "Turn off single sign-on. People are logged out, but stay invited.",
     .access = Access::kAdmin,
     .repeat = Repeat::kSafe,
     .errors = {403}}};

inline constexpr Endpoint<SsoLoginRequest, SsoLoginView> kSsoLogIn = {
    {.id = "ssoLogIn",
     .method = kPost,
     .path = "/auth/sso/login",
     .summary = "Redeem an authorization code; returns a login token for each namespace to which "
                "the person is invited",
     .access = Access::kPublic,
     .errors = {401, 403, 409},
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<KeyDeletion, UserRemovalView> kRemoveUser = {
    {.id = "removeUser",
     .method = kDelete,
     .path = "/auth/sso/users/{email}",
     .summary = "Remove a person from all namespaces. If she has set keys or trusts, this needs "
                "with_added or keep_added. The response lists what stays, also her SSH keys.",
     .access = Access::kAdmin,
     .errors = {403, 409}}};

}  // namespace sf::endpoints
