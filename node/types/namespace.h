// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/limits.h"
#include "node/types/metadata.h"
#include "node/types/scope.h"

namespace sf {

inline constexpr std::int64_t kLongestKeySeconds = std::int64_t{10} * 366 * 24 * 3600;
inline constexpr std::int64_t kLargestLimit = std::int64_t{1} << 40;

struct LoginRequest {
  static constexpr std::string_view kExample = R"({"namespace": "team1", "key": "a long secret"})";

  std::string name_space = {};
  std::string key = {};
  bool session = false;
};

void ListApiFields(LoginRequest& request, auto field) {
  field("namespace", request.name_space,
        {.about = "Required, except on the local socket", .is_name = true});
  field("key", request.key, {.about = "Likewise. A person sends her login token"});
  field("session", request.session,
        {.about = "Issue a token that is valid for ten hours instead of 15 minutes, for a client "
                  "that does not store the key"});
}

struct SessionView {
  static constexpr std::string_view kExample =
      R"({"access_token": "eyJhbGciOi…", "token_type": "Bearer", "expires_in": 900,
          "nodes": ["https://192.0.2.11:13000"], "release": "0.9.0+g1a2b3c4",
          "key_name": "deploy", "read_only": false, "manages_keys": true})";
  static constexpr std::array<std::string_view, 1> kTokenTypeValues = {"Bearer"};

  std::string access_token = {};
  std::string token_type = "Bearer";
  std::int64_t expires_in = 0;
  std::vector<std::string> nodes = {};
  std::string release = {};
  std::string key_name = {};
  bool read_only = false;
  bool manages_keys = false;
  bool has_budget = false;
};

void ListApiFields(SessionView& view, auto field) {
  field("access_token", view.access_token, {.about = "A JWT"});
  field("token_type", view.token_type, {.one_of = SessionView::kTokenTypeValues});
  field("expires_in", view.expires_in, {.about = "In seconds"});
  field("nodes", view.nodes, {.about = "The URLs of all nodes that are up"});
  field("release", view.release, {.about = "This node's version and commit"});
  field("key_name", view.key_name, {});
  field("read_only", view.read_only, {.about = "The key is read-only"});
  field("manages_keys", view.manages_keys, {.about = "The key can create and delete keys"});
  field("has_budget", view.has_budget, {.about = "The namespace can have children"});
}

struct LesserKeyView {
  static constexpr std::string_view kSchema = "LesserKey";
  static constexpr std::string_view kExample = R"({"read_only": true})";

  bool read_only = false;
  std::optional<std::int64_t> expires_at = {};
};

void ListApiFields(LesserKeyView& view, auto field) {
  field("read_only", view.read_only, {});
  field("expires_at", view.expires_at, {.about = "Seconds since the epoch; null: never"});
}

struct TrustView {
  std::vector<std::string> full = {};
};

void ListApiFields(TrustView& view, auto field) {
  field("full", view.full, {.about = "Namespaces that may manage this one"});
}

/// Until its limit for one of these is set or removed, a new namespace may use half of the cluster.
inline constexpr std::array kDefaultQuotaResources = {"cpus", "memory", "disk", "addresses"};

/// Calls `visit` with each of these resources and its field in a view.
void VisitDefaultQuota(auto& view, auto visit) {
  visit("cpus", "default_cpus_quota", view.default_cpus_quota);
  visit("memory", "default_memory_quota", view.default_memory_quota);
  visit("disk", "default_disk_quota", view.default_disk_quota);
  visit("addresses", "default_addresses_quota", view.default_addresses_quota);
}

void SetDefaultQuota(auto& view, const Limits& amounts) {
  VisitDefaultQuota(view, [&amounts](const char* resource, const char* /*key*/, auto& amount) {
    if (amounts.contains(resource)) amount = amounts.at(resource);
  });
}

Limits DefaultQuotaIn(const auto& view) {
  Limits amounts;
  VisitDefaultQuota(view,
                    [&amounts](const char* resource, const char* /*key*/, const auto& amount) {
                      if (amount) amounts[resource] = *amount;
                    });
  return amounts;
}

void ListDefaultQuota(auto& view, auto field) {
  VisitDefaultQuota(view, [&field](const char* /*resource*/, const char* key, auto& amount) {
    field(
        key, amount,
        {.about =
             "Half of the cluster, in the unit of that limit, until the limit is set or removed. "
             "Children share it, unless the budget has that resource. A list has it only with used",
         .omitted_if_unset = true});
  });
}

struct NamespaceView {
  static constexpr std::string_view kSchema = "Namespace";
  static constexpr std::string_view kExample =
      R"({"name": "team1", "state": "created", "keys": ["deploy", "ci"],
          "lesser_keys": {"ci": {"read_only": true}}, "trust": {"full": ["system"]},
          "limits": {"cpus": 16}, "public_ports": "80,443", "metadata": {"owner": "ops"},
          "version": 5})";
  static constexpr std::array<std::string_view, 2> kStateValues = {"created", "deleted"};

  std::string name = {};
  std::string state = {};
  std::vector<std::string> keys = {};
  std::map<std::string, LesserKeyView> lesser_keys = {};
  std::map<std::string, std::int64_t> keys_created_at = {};
  TrustView trust = {};
  Limits limits = {};
  std::optional<std::int64_t> default_cpus_quota = {};
  std::optional<std::int64_t> default_memory_quota = {};
  std::optional<std::int64_t> default_disk_quota = {};
  std::optional<std::int64_t> default_addresses_quota = {};
  bool nested_virtualization = false;
  nlohmann::json reach = {};
  std::optional<std::string> public_ports = {};
  std::optional<std::int64_t> stop_after = {};
  std::optional<Limits> used = {};
  std::optional<std::string> parent = {};
  std::optional<Limits> budget = {};
  std::optional<Limits> effective_budget = {};
  std::optional<Limits> assigned = {};
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
};

void ListApiFields(NamespaceView& view, auto field) {
  field("name", view.name, {});
  field("state", view.state, {.one_of = NamespaceView::kStateValues});
  field("keys", view.keys, {.about = "The names of its keys"});
  field("lesser_keys", view.lesser_keys, {.about = "Its restricted keys, by name"});
  field("keys_created_at", view.keys_created_at,
        {.about = "Seconds since the epoch, by key name. Keys from older releases have no entry",
         .omitted_if_unset = true});
  field("trust", view.trust, {});
  field("limits", view.limits, {.about = "Its quota, by resource; no entry: no limit"});
  ListDefaultQuota(view, field);
  field("nested_virtualization", view.nested_virtualization,
        {.about = "Its guests may run virtual machines of their own"});
  field("reach", view.reach,
        {.about = "The external destinations that its networks may reach; null: everything"},
        DescribedAs<std::optional<std::vector<std::string>>>());
  field("public_ports", view.public_ports,
        {.about = "The ports that it may make public; system may use all that the nodes offer"});
  field("stop_after", view.stop_after,
        {.about = "Its instances are stopped this many seconds after each start",
         .omitted_if_unset = true});
  field("used", view.used,
        {.about = "Its current usage; a list has it only on request", .omitted_if_unset = true});
  field("parent", view.parent, {.about = "Its parent namespace"});
  field("budget", view.budget,
        {.about = "The limit on the sum of its children's quotas; null: it cannot have children"});
  field(
      "effective_budget", view.effective_budget,
      {.about =
           "The budget, with its own quota where the budget sets no limit; only present with used",
       .omitted_if_unset = true});
  field("assigned", view.assigned,
        {.about = "The total assigned to its children, each counted at the larger of its quota and "
                  "its usage; only present with used",
         .omitted_if_unset = true});
  field("metadata", view.metadata, {}, DescribedAs<MetadataView>());
  field("version", view.version, {});
}

struct NamespaceQuery {
  bool usage = false;
};

void ListApiFields(NamespaceQuery& query, auto field) {
  field("usage", query.usage, {.about = "Include the usage of each", .omitted_if_unset = true});
}

/// A key that replaces another one keeps the rights that are unset here.
struct KeyRights {
  std::optional<bool> read_only = {};
  std::optional<std::int64_t> expires_in = {};
  nlohmann::json expiry = {};
};

void ListApiFields(KeyRights& request, auto field) {
  field("read_only", request.read_only, {});
  field("expires_in", request.expires_in,
        {.about = "Seconds until it expires", .least = 1, .most = kLongestKeySeconds});
  field("expiry", request.expiry,
        {.about = "When it expires, in seconds since 1970; an alternative to expires_in"},
        DescribedAs<double>());
}

struct KeyRequest : KeyRights {
  static constexpr std::string_view kExample = R"({"key": "another long secret"})";

  std::string key = {};
};

void ListApiFields(KeyRequest& request, auto field) {
  ListApiFields(static_cast<KeyRights&>(request), field);
  field("key", request.key, {.required = true});
}

struct NamedKeyRequest : KeyRequest {
  static constexpr std::string_view kExample = R"({"key_name": "deploy", "key": "a long secret"})";

  std::string key_name = {};
};

void ListApiFields(NamedKeyRequest& request, auto field) {
  ListApiFields(static_cast<KeyRequest&>(request), field);
  field("key_name", request.key_name, {.required = true});
}

struct KeyCreate : NamedKeyRequest {
  bool replace = true;
};

void ListApiFields(KeyCreate& request, auto field) {
  ListApiFields(static_cast<NamedKeyRequest&>(request), field);
  field("replace", request.replace,
        {.about = "Whether to replace an existing key of this name. If not, that returns 409"});
}

inline constexpr FieldRules kParentField = {
    .about = "The parent of a new namespace. Default: your own, except for system",
    .is_name = true};

struct NamespaceCreate : KeyRights {
  static constexpr std::string_view kExample =
      R"({"namespace": "team1", "key_name": "deploy", "key": "a long secret"})";

  std::string name_space = {};
  std::optional<std::string> key_name = {};
  std::optional<std::string> key = {};
  std::optional<std::string> parent = {};
};

void ListApiFields(NamespaceCreate& request, auto field) {
  ListApiFields(static_cast<KeyRights&>(request), field);
  field("namespace", request.name_space, {.required = true});
  field("key_name", request.key_name, {});
  field("key", request.key, {});
  field("parent", request.parent, kParentField);
}

/// A parent can hand these resources on to its children.
struct Amounts {
  std::optional<std::int64_t> cpus = {};
  std::optional<std::int64_t> memory = {};
  std::optional<std::int64_t> disk = {};
  std::optional<std::int64_t> instances = {};
  std::optional<std::int64_t> addresses = {};
  std::optional<std::int64_t> networks = {};
};

void ListApiFields(Amounts& request, auto field) {
  field("cpus", request.cpus, {.least = 0, .most = kLargestLimit});
  field("memory", request.memory, {.about = "In MB", .least = 0, .most = kLargestLimit});
  field("disk", request.disk,
        {.about = "In GB; also counts uploads, labels and snapshots, each once",
         .least = 0,
         .most = kLargestLimit});
  field("instances", request.instances, {.least = 0, .most = kLargestLimit});
  field("addresses", request.addresses,
        {.about = "Floating and routed addresses", .least = 0, .most = kLargestLimit});
  field("networks", request.networks, {.least = 0, .most = kLargestLimit});
}

struct LimitsRequest : Amounts {
  static constexpr std::string_view kExample =
      R"({"cpus": 1000, "memory": 64000000, "disk": 500000, "instances": null})";

  std::optional<std::int64_t> devices = {};
  std::optional<bool> nested_virtualization = {};
};

void ListApiFields(LimitsRequest& request, auto field) {
  ListApiFields(static_cast<Amounts&>(request), field);
  field("devices", request.devices,
        {.about = "PCI devices. Without this limit, only system gets any",
         .least = 0,
         .most = kLargestLimit});
  field("nested_virtualization", request.nested_virtualization,
        {.about = "Whether its guests may run virtual machines of their own, from their next "
                  "start. Only system may change this"});
}

struct BudgetRequest : Amounts {
  static constexpr std::string_view kExample =
      R"({"cpus": 60, "memory": 122880, "disk": 1000, "namespaces": 40})";

  std::optional<std::int64_t> namespaces = {};
};

void ListApiFields(BudgetRequest& request, auto field) {
  ListApiFields(static_cast<Amounts&>(request), field);
  field("namespaces", request.namespaces,
        {.about = "The number of children", .least = 0, .most = kLargestLimit});
}

struct PublicPortsRequest {
  static constexpr std::string_view kExample = R"({"ports": "80,443"})";

  std::string ports = {};
};

void ListApiFields(PublicPortsRequest& request, auto field) {
  field("ports", request.ports, {.about = "Such as 80,443,20000-20099, or none", .required = true});
}

struct StopAfterRequest {
  static constexpr std::string_view kExample = R"({"stop_after": 10800})";
  static constexpr std::int64_t kShortestS = 60;
  static constexpr std::int64_t kLongestS = std::int64_t{366} * 24 * 3600;

  std::optional<std::int64_t> stop_after = {};
};

void ListApiFields(StopAfterRequest& request, auto field) {
  field("stop_after", request.stop_after,
        {.about = "In seconds; null: never",
         .required = true,
         .least = StopAfterRequest::kShortestS,
         .most = StopAfterRequest::kLongestS,
         .keeps_null = true});
}

struct TrustRequest {
  static constexpr std::string_view kExample = R"({"external_namespace": "ops"})";

  std::string external_namespace = {};
};

void ListApiFields(TrustRequest& request, auto field) {
  field("external_namespace", request.external_namespace, {.required = true, .is_name = true});
}

struct InvitationRequest : KeyRights {
  static constexpr std::string_view kExample = R"({"expires_in": 2592000})";

  std::optional<std::string> key_name = {};
  std::optional<std::string> email = {};
  bool replace = false;
  std::optional<LimitsRequest> limits = {};
  std::optional<std::string> parent = {};
};

void ListApiFields(InvitationRequest& request, auto field) {
  ListApiFields(static_cast<KeyRights&>(request), field);
  field("key_name", request.key_name,
        {.about = "Default: invited- and some digits. Another namespace that already has a key "
                  "returns 409 without this field or email"});
  field("email", request.email,
        {.about = "Invite the person with this address, who logs in with single sign-on. She is "
                  "listed as a key of this name, which has no secret"});
  field("replace", request.replace,
        {.about = "Replace an existing key of this name, instead of returning 409. It keeps its "
                  "permissions unless they are specified"});
  field("limits", request.limits,
        {.about =
             "The quota of a new namespace. With this field, an existing namespace returns 409"});
  field("parent", request.parent, kParentField);
}

struct InvitationView {
  static constexpr std::string_view kExample =
      R"({"namespace": "ann", "key_name": "invited-5f0c3c0e",
          "key": "2b7e151628aed2a6abf7158809cf4f3c"})";

  std::string name_space = {};
  std::string key_name = {};
  std::optional<std::string> key = {};
  std::optional<std::string> email = {};
  bool read_only = false;
  std::optional<std::int64_t> expires_at = {};
  std::optional<std::string> public_url = {};
  nlohmann::json reach = {};
  std::optional<std::int64_t> default_cpus_quota = {};
  std::optional<std::int64_t> default_memory_quota = {};
  std::optional<std::int64_t> default_disk_quota = {};
  std::optional<std::int64_t> default_addresses_quota = {};
};

void ListApiFields(InvitationView& view, auto field) {
  field("namespace", view.name_space, {});
  field("key_name", view.key_name, {});
  field("key", view.key,
        {.about = "Shown only in this response; a person has none", .omitted_if_unset = true});
  field("email", view.email, {.about = "Only for a person", .omitted_if_unset = true});
  field("read_only", view.read_only, {});
  field("expires_at", view.expires_at, {.about = "Seconds since the epoch; null: never"});
  field("public_url", view.public_url,
        {.about = "The URL of a node with API_PUBLIC_CERT; null: there is none"});
  field("reach", view.reach,
        {.about = "The external destinations that the namespace may reach; null: everything"},
        DescribedAs<std::optional<std::vector<std::string>>>());
  ListDefaultQuota(view, field);
}

/// The cluster's list, as a request and as an answer.
struct DefaultReachView {
  static constexpr std::string_view kExample = R"({"reach": ["10.0.5.7/32", "internet"]})";

  nlohmann::json reach = {};
};

void ListApiFields(DefaultReachView& view, auto field) {
  field("reach", view.reach,
        {.about = "Netblocks, names including their subdomains, and internet",
         .required = true,
         .keeps_null = true},
        DescribedAs<std::vector<std::string>>());
}

struct CleanRequest : DeleteAllRequest {
  bool with_namespace = false;
  bool children = false;
};

void ListApiFields(CleanRequest& request, auto field) {
  ListApiFields(static_cast<DeleteAllRequest&>(request), field);
  field("with_namespace", request.with_namespace,
        {.about =
             "Also delete the namespace once it is empty; only for administrators and its parent"});
  field("children", request.children, {.about = "Do the same to the children of the namespace"});
}

struct CleanView {
  static constexpr std::string_view kExample =
      R"({"instances": ["0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11"]})";

  std::vector<std::string> instances = {};
  std::vector<std::string> networks = {};
  std::vector<std::string> artifacts = {};
  bool namespace_deleted = false;
};

void ListApiFields(CleanView& view, auto field) {
  field("instances", view.instances, {.about = "The UUIDs of the instances being deleted"});
  field("networks", view.networks, {.about = "Each is deleted with the last of its instances"});
  field("artifacts", view.artifacts, {});
  field("namespace_deleted", view.namespace_deleted,
        {.about = "With with_namespace, repeat the request until this is true"});
}

}  // namespace sf
