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

inline constexpr Endpoint<NamespaceQuery, std::vector<NamespaceView>> kListNamespaces = {
    {.id = "listNamespaces",
     .method = kGet,
     .path = "/auth/namespaces",
     .summary = "List the namespaces that you manage, including your children"}};

inline constexpr Endpoint<NamespaceCreate, NamespaceView> kCreateNamespace = {
    {.id = "createNamespace",
     .method = kPost,
     .path = "/auth/namespaces",
     .summary = "Create a namespace, optionally with a key. If it already exists, it is returned "
                "unchanged, but a request with a key returns 409. A child starts with a limit of 0 "
                "for each resource in the budget.",
     .access = Access::kParent,
     .errors = {403, 409, 507}}};

inline constexpr Endpoint<Empty, NamespaceView> kGetNamespace = {
    {.id = "getNamespace",
     .method = kGet,
     .path = "/auth/namespaces/{name}",
     .summary = "Get a namespace. A deleted one can be read for a few seconds."}};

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
     .summary = "List the key names of a namespace",
     .example = R"(["deploy", "ci"])"}};

inline constexpr Endpoint<Empty, std::vector<KeyView>> kListKeyHistory = {
    {.id = "listKeyHistory",
     .method = kGet,
     .path = "/auth/namespaces/{name}/key-history",
     .summary =
         "List the keys of a namespace, with their permissions, who set them, and their last use"}};

inline constexpr Endpoint<Empty, KeyGrantsView> kGetKeyGrants = {
    {.id = "getKeyGrants",
     .method = kGet,
     .path = "/auth/namespaces/{name}/key-history/{key}",
     .summary = "List the keys and trusts that this key has set"}};

inline constexpr Endpoint<PublicPortsRequest, NamespaceView> kSetNamespacePublicPorts = {
    {.id = "setNamespacePublicPorts",
     .method = kPut,
     .path = "/auth/namespaces/{name}/public-ports",
     .summary = "Set the ports that the namespace may make public, or publish as a range at "
                "PUBLISH_ADDRESS. Ports that are already published stay open.",
     .access = Access::kAdmin}};

inline constexpr Endpoint<ReachRequest, NamespaceView> kSetNamespaceReach = {
    {.id = "setNamespaceReach",
     .method = kPut,
     .path = "/auth/namespaces/{name}/reach",
     .summary = "Limit the external destinations that the networks of the namespace and its "
                "children may reach",
     .access = Access::kAdmin,
     .errors = {409}}};

inline constexpr Endpoint<Empty, DefaultReachView> kGetDefaultReach = {
    {.id = "getDefaultReach",
     .method = kGet,
     .path = "/auth/default-reach",
     .summary = "Get the reach that a new namespace copies",
     .access = Access::kAdmin}};

inline constexpr Endpoint<DefaultReachView, DefaultReachView> kSetDefaultReach = {
    {.id = "setDefaultReach",
     .method = kPut,
     .path = "/auth/default-reach",
     .summary = "Set the reach that a new namespace copies. Existing namespaces keep theirs.",
     .access = Access::kAdmin}};

inline constexpr Endpoint<LimitsRequest, NamespaceView> kSetLimits = {
    {.id = "setLimits",
     .method = kPut,
     .path = "/auth/namespaces/{name}/limits",
     .summary = "Set the quota of the namespace. Null removes a limit; omitted limits are "
                "unchanged. Existing resources that exceed a new limit are kept.",
     .access = Access::kParent,
     .errors = {403, 409, 507}}};

inline constexpr Endpoint<StopAfterRequest, NamespaceView> kSetNamespaceStopAfter = {
    {.id = "setNamespaceStopAfter",
     .method = kPut,
     .path = "/auth/namespaces/{name}/stop-after",
     .summary = "Stop the instances of the namespace and its children this many seconds after each "
                "start, and free the CPUs and memory of stopped ones. Group members and leased "
                "instances are exempt.",
     .access = Access::kAdmin,
     .errors = {409}}};

inline constexpr Endpoint<BudgetRequest, NamespaceView> kSetBudget = {
    {.id = "setBudget",
     .method = kPut,
     .path = "/auth/namespaces/{name}/budget",
     .summary =
         "Allow the namespace to have children, whose combined quotas must fit this budget. Null "
         "removes a limit; omitted limits are unchanged. With no limits, it has no budget.",
     .access = Access::kAdmin,
     .errors = {409, 507}}};

inline constexpr Endpoint<KeyCreate, std::string> kAddKey = {
    {.id = "addKey",
     .method = kPost,
     .path = "/auth/namespaces/{name}/keys",
     .summary = "Add or replace a key. Tokens of a replaced key become invalid. A read-only or "
                "expiring key cannot create or delete keys, or change trust. However, an expiring "
                "key may change the keys of children, which then expire no later than it does.",
     .errors = {403, 409},
     .example = R"("deploy")"}};

inline constexpr Endpoint<NamedKeyRequest, std::string> kReplaceKey = {
    {.id = "replaceKey",
     .method = kPut,
     .path = "/auth/namespaces/{name}/keys",
     .summary =
         "Replace an existing key. It keeps its permissions and expiry unless they are specified.",
     .errors = {403, 409},
     .example = R"("deploy")"}};

inline constexpr Endpoint<KeyRequest, std::string> kReplaceNamedKey = {
    {.id = "replaceNamedKey",
     .method = kPut,
     .path = "/auth/namespaces/{name}/keys/{key}",
     .summary = "Replace this key. It keeps its permissions and expiry unless they are specified.",
     .errors = {403, 409},
     .example = R"("deploy")"}};

inline constexpr Endpoint<KeyDeletion, KeyDeletionView> kDeleteKey = {
    {.id = "deleteKey",
     .method = kDelete,
     .path = "/auth/namespaces/{name}/keys/{key}",
     .summary = "Delete a key. Its tokens become invalid. If it has set other keys or trusts, this "
                "needs with_added or keep_added, unless it is your own key.",
     .errors = {409}}};

inline constexpr Endpoint<InvitationRequest, InvitationView> kInvite = {
    {.id = "invite",
     .method = kPost,
     .path = "/auth/namespaces/{name}/invitations",
     .summary =
         "Generate a random key, or invite a person. For an administrator or a parent, this also "
         "creates a missing namespace with its quota. If a step fails, nothing is created.",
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
     .summary = "Stop trusting another namespace. system is always trusted.",
     .errors = {403}}};

inline constexpr auto kNamespaceMetadata = MetadataAt("/auth/namespaces/{name}/metadata/{key}");

}  // namespace sf::endpoints
