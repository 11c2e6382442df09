// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/types/endpoints/any_object.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/key_history.h"
#include "node/types/namespace.h"
#include "node/types/network_request.h"

namespace sf::endpoints {

inline constexpr Endpoint<LoginRequest, SessionView> kLogIn = {
    {.id = "logIn",
     .method = kPost,
     .path = "/auth",
     .summary = "Log in with a namespace and one of its keys; returns a token",
     .access = Access::kPublic,
     .errors = {401}}};

inline constexpr Endpoint<Empty, std::vector<NamespaceView>> kListNamespaces = {
    {.id = "listNamespaces",
     .method = kGet,
     .path = "/auth/namespaces",
     .summary = "The namespaces that you manage, with your children"}};

inline constexpr Endpoint<NamespaceCreate, NamespaceView> kCreateNamespace = {
    {.id = "createNamespace",
     .method = kPost,
     .path = "/auth/namespaces",
     .summary = "Create a namespace, optionally with a key. If it exists already, it is returned "
                "unchanged. A child begins with a limit of 0 for each resource in the budget.",
     .access = Access::kParent,
     .errors = {403, 409, 507}}};

inline constexpr Endpoint<Empty, NamespaceView> kGetNamespace = {
    {.id = "getNamespace",
     .method = kGet,
     .path = "/auth/namespaces/{name}",
     .summary = "A namespace. A deleted one can be read for some seconds."}};

inline constexpr Endpoint<Empty, Empty> kDeleteNamespace = {
    {.id = "deleteNamespace",
     .method = kDelete,
     .path = "/auth/namespaces/{name}",
     .summary = "Delete a namespace and its artifacts. It must have no instances, no networks and "
                "no children.",
     .access = Access::kParent,
     .errors = {403}}};

inline constexpr Endpoint<CleanRequest, CleanView> kCleanNamespace = {
    {.id = "cleanNamespace",
     .method = kDelete,
     .path = "/objects",
     .summary = "Delete all groups, instances, networks, artifacts and uploads of a namespace, and "
                "optionally the namespace itself",
     .is_scoped = true,
     .errors = {404}}};

inline constexpr Endpoint<Empty, std::vector<std::string>> kListKeys = {
    {.id = "listKeys",
     .method = kGet,
     .path = "/auth/namespaces/{name}/keys",
     .summary = "The names of its keys",
     .example = R"(["deploy", "ci"])"}};

inline constexpr Endpoint<Empty, std::vector<KeyView>> kListKeyHistory = {
    {.id = "listKeyHistory",
     .method = kGet,
     .path = "/auth/namespaces/{name}/key-history",
     .summary = "Its keys, with their rights, who has set them, and their last use"}};

inline constexpr Endpoint<Empty, KeyGrantsView> kGetKeyGrants = {
    {.id = "getKeyGrants",
     .method = kGet,
     .path = "/auth/namespaces/{name}/key-history/{key}",
     .summary = "The keys and trusts that this key has set"}};

inline constexpr Endpoint<PublicPortsRequest, NamespaceView> kSetNamespacePublicPorts = {
    {.id = "setNamespacePublicPorts",
     .method = kPut,
     .path = "/auth/namespaces/{name}/public-ports",
     .summary =
         "Set the ports that the namespace may make public. Ports that are public already stay so.",
     .access = Access::kAdmin}};

inline constexpr Endpoint<ReachRequest, NamespaceView> kSetNamespaceReach = {
    {.id = "setNamespaceReach",
     .method = kPut,
     .path = "/auth/namespaces/{name}/reach",
     .summary =
         "Set the most that the networks of the namespace and of its children may reach outside",
     .access = Access::kAdmin,
     .errors = {409}}};

inline constexpr Endpoint<LimitsRequest, NamespaceView> kSetLimits = {
    {.id = "setLimits",
     .method = kPut,
     .path = "/auth/namespaces/{name}/limits",
     .summary = "Limit what the namespace may take. Null removes a limit, and an absent one stays. "
                "What exceeds a new limit stays as well.",
     .access = Access::kParent,
     .errors = {403, 409, 507}}};

inline constexpr Endpoint<BudgetRequest, NamespaceView> kSetBudget = {
    {.id = "setBudget",
     .method = kPut,
     .path = "/auth/namespaces/{name}/budget",
     .summary = "Let the namespace have children, whose quotas together fit this budget. Null "
                "removes a limit, and an absent one stays. Without any, it has no budget.",
     .access = Access::kAdmin,
     .errors = {409, 507}}};

inline constexpr Endpoint<NamedKeyRequest, std::string> kAddKey = {
    {.id = "addKey",
     .method = kPost,
     .path = "/auth/namespaces/{name}/keys",
     .summary = "Add or replace a key. Tokens of a replaced key become invalid. A key that can "
                "only read, or that expires, can neither make nor delete keys, nor change trust. "
                "But an expiring key may change the keys of children, which then expire no later.",
     .errors = {403},
     .example = R"("deploy")"}};

inline constexpr Endpoint<NamedKeyRequest, std::string> kReplaceKey = {
    {.id = "replaceKey",
     .method = kPut,
     .path = "/auth/namespaces/{name}/keys",
     .summary = "Replace an existing key. It keeps its rights and its end, unless they are given.",
     .errors = {403},
     .example = R"("deploy")"}};

inline constexpr Endpoint<KeyRequest, std::string> kReplaceNamedKey = {
    {.id = "replaceNamedKey",
     .method = kPut,
     .path = "/auth/namespaces/{name}/keys/{key}",
     .summary = "Replace this key. It keeps its rights and its end, unless they are given.",
     .errors = {403},
     .example = R"("deploy")"}};

inline constexpr Endpoint<Empty, KeyGrantsView> kDeleteKey = {
    {.id = "deleteKey",
     .method = kDelete,
     .path = "/auth/namespaces/{name}/keys/{key}",
     .summary = "Delete a key. Its tokens become invalid. The keys and trusts that it has set "
                "stay, and are returned."}};

inline constexpr Endpoint<InvitationRequest, InvitationView> kInvite = {
    {.id = "invite",
     .method = kPost,
     .path = "/auth/namespaces/{name}/invitations",
     .summary = "Make a random key. For an administrator or a parent, this also creates a missing "
                "namespace "
                "with its quota. If a step fails, nothing is made.",
     .errors = {403, 409, 507}}};

inline constexpr Endpoint<TrustRequest, NamespaceView> kAddTrust = {
    {.id = "addTrust",
     .method = kPost,
     .path = "/auth/namespaces/{name}/trust",
     .summary = "Trust another namespace: it can manage this one, use its artifacts, and create "
                "artifacts and instances in it",
     .errors = {403}}};

inline constexpr Endpoint<Empty, NamespaceView> kDeleteTrust = {
    {.id = "deleteTrust",
     .method = kDelete,
     .path = "/auth/namespaces/{name}/trust/{other}",
     .summary = "Remove the trust in another namespace. system is always trusted.",
     .errors = {403}}};

inline constexpr auto kNamespaceMetadata = MetadataAt("/auth/namespaces/{name}/metadata/{key}");

}  // namespace sf::endpoints
