// SPDX-License-Identifier: Apache-2.0
// /auth and /auth/namespaces.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "node/api/resources.h"
#include "node/base/line_end.h"
#include "node/base/port_ranges.h"
#include "node/store/schema.h"
#include "node/types/error.h"

namespace sf::api::namespaces {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxKey = 1024;
constexpr std::int64_t kLongestKeySeconds = 10LL * 366 * 24 * 3600;

Result<NamespaceKey> ReadKey(const std::string& name, const std::string& given) {
  const std::string secret = WithoutLineEnd(given);
  if (name.starts_with("_service_key")) {
    return Fail(Code::kForbidden, "key names beginning with _service_key are reserved");
  }
  if (!IsName(name)) {
    return Fail(Code::kInvalid, "key_name must be 1 to 63 letters, digits, '.', '-' and '_'");
  }
  if (secret.empty()) return Fail(Code::kInvalid, "key is an empty line");
  if (secret.size() > kMaxKey) {
    return Fail(Code::kInvalid, "key has more than {} bytes", kMaxKey);
  }
  return Auth::MakeKey(name, secret);
}

/// Seconds since the epoch.
std::int64_t Now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::seconds>(now).count();
}

/// When a key ends, in seconds since the epoch, if `fields` say so.
Result<std::optional<std::int64_t>> ReadEnd(const Fields& fields) {
  const auto lifetime = TRY(fields.Integer("expires_in", 1, kLongestKeySeconds));
  const json* const expiry = fields.Any("expiry");
  const std::int64_t now = Now();
  if (expiry == nullptr) return lifetime ? std::optional(now + *lifetime) : std::nullopt;
  if (lifetime) return WrongField("expiry", "and expires_in are both given; send only one of them");
  if (!expiry->is_number()) return WrongField("expiry", "is not a number of seconds since 1970");
  const double end = std::floor(expiry->get<double>());
  if (end <= static_cast<double>(now))
    return WrongField("expiry", "is in the past; give a later time, in seconds since 1970");
  if (end > static_cast<double>(now + kLongestKeySeconds))
    return WrongField("expiry", "is more than ten years away; give it in seconds since 1970");
  return std::optional(static_cast<std::int64_t>(end));
}

/// The rights in `fields`. An absent one stays as `before` has it.
Result<NamespaceKey> WithRights(NamespaceKey key, const Fields& fields,
                                const NamespaceKey& before) {
  if (fields.Any("scopes") != nullptr)
    return WrongField("scopes", "is not supported; use read_only to restrict a key");
  key.read_only = TRY(fields.Flag("read_only", before.read_only));
  key.expires_at = TRY(ReadEnd(fields)).value_or(before.expires_at);
  return key;
}

/// A key that may do less, or ends, must not be able to make itself another one.
Result<void> CheckMayChangeKeys(const Caller& caller) {
  if (!caller.has_lesser_key) return {};
  return Fail(Code::kForbidden,
              "the key {} expires, so it can neither make nor delete keys, nor change trust",
              caller.key_name);
}

/// Clients do not know 429, but for them any answer to a login except 200 is a failure. People and
/// proxies learn the reason.
http::Response TooManyLogIns(const std::string& source) {
  constexpr int kTooManyRequests = 429;
  http::Response refused = http::ErrorResponse(
      kTooManyRequests, fmt::format("too many wrong log-ins from {}; try again later", source));
  refused.headers.emplace_back("Retry-After", "5");
  return refused;
}

/// The answer to a good login.
http::Response Welcome(Context& api, const Auth::Token& token) {
  const auto cluster = api.cluster();
  json urls = json::array();
  for (const MemberView& member : cluster->members) {
    if (const auto url = ApiUrlOf(*cluster, member.name)) urls.push_back(*url);
  }
  return Json({{"access_token", token.text},
               {"nodes", urls},
               {"idempotency_key", true},
               {"reasons", true},
               {"key_name", token.caller.key_name},
               {"read_only", token.caller.read_only},
               {"manages_keys", !token.caller.has_lesser_key},
               {"token_type", "Bearer"},
               {"expires_in", token.lifetime.count()}});
}

Answer LogIn(Context& api, const Call& call) {
  const Fields fields(call.body);
  // The local socket needs no token. Its clients log in to learn the nodes.
  if (call.request.from_root && !TRY(fields.NonEmpty("key"))) {
    return Welcome(api, {"none", Auth::kTokenLifetime, {kSystemNamespace}});
  }
  const NamespaceId name_space(TRY(fields.RequiredName("namespace")));
  const std::string key = TRY(fields.Required("key"));
  const std::string& source = call.request.remote_address;
  const std::chrono::seconds lifetime =
      TRY(fields.Flag("session", false)) ? Auth::kSessionLifetime : Auth::kTokenLifetime;
  if (!api.auth.MayTry(name_space, source)) return TooManyLogIns(source);
  return Welcome(api, TRY(api.auth.LogIn(name_space, key, source, lifetime)));
}

Answer List(Context& api, const Call& call) {
  const bool all = call.caller.IsAdmin();
  return Json(ViewAll(
      TRY(api.store.namespaces.List(all ? std::vector<NamespaceId>() : call.caller.Managed()))));
}

Answer Create(Context& api, const Call& call) {
  const Fields fields(call.body);
  const std::string typed = TRY(fields.Required("namespace"));
  const NamespaceId name(typed);
  if (!IsName(typed)) {
    return Fail(Code::kInvalid, "namespace must be 1 to 63 letters, digits, '.', '-' and '_'");
  }
  std::optional<NamespaceKey> key;
  if (const auto key_name = TRY(fields.NonEmpty("key_name"))) {
    TRY(CheckMayChangeKeys(call.caller));
    key = TRY(ReadKey(*key_name, TRY(fields.Required("key"))));
    key = TRY(WithRights(*key, fields, {}));
    if (key->IsLesser()) TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  } else {
    call.Ignores({"key", "read_only", "expires_in", "expiry"}, "without key_name");
  }
  const auto made = api.store.namespaces.Create(name, key);
  // If the namespace exists, it is returned without a change, as scripts expect.
  if (!made && made.error().code != Code::kConflict) return tl::unexpected(made.error());
  if (!made) call.Ignores({"key_name"}, "because the namespace exists already");
  return Json(View(TRY(api.store.namespaces.Find(name))));
}

/// The namespace in the path, if it exists and the caller manages it.
Result<Namespace> Resolve(Context& api, const Call& call) {
  const NamespaceId name(call.names.at(0));
  if (!call.caller.Manages(name)) return Fail(Code::kNotFound, "namespace {:.63} not found", name);
  auto space = TRY(api.store.namespaces.Find(name));
  if (space.state != "created") return Fail(Code::kNotFound, "namespace {} not found", name);
  return space;
}

/// Answers with the namespace, and with what it uses of its quota.
Answer WithUse(Context& api, const NamespaceId& name) {
  json view = View(TRY(api.store.namespaces.Find(name)));
  view["used"] = TRY(api.store.namespaces.Use(name));
  return Json(view);
}

Answer Show(Context& api, const Call& call) {
  const NamespaceId name(call.names.at(0));
  if (!call.caller.Manages(name)) return Fail(Code::kNotFound, "namespace {:.63} not found", name);
  // Also for a deleted one: clients that wait for the deletion read this state.
  return WithUse(api, name);
}

Answer Delete(Context& api, const Call& call) {
  TRY(CheckMayChangeKeys(call.caller));  // It deletes keys.
  const NamespaceId name = TRY(Resolve(api, call)).name;
  if (name == kSystemNamespace) {
    return Fail(Code::kForbidden, "the namespace system cannot be deleted");
  }
  if (const auto done = api.store.namespaces.Delete(name); !done) {
    // The API requires 400 here if it is in use, not 409.
    const Code code = done.error().code == Code::kConflict ? Code::kInvalid : done.error().code;
    return Fail(code, "{}", done.error().message);
  }
  return Json(json::object());
}

Answer ListKeys(Context& api, const Call& call) { return Json(TRY(Resolve(api, call)).key_names); }

// A limit that is null in the body is removed, and an absent one stays.
Answer SetLimits(Context& api, const Call& call) {
  constexpr std::int64_t kMost = std::int64_t{1} << 40;
  const Namespace space = TRY(Resolve(api, call));
  Limits limits = space.limits;
  for (const char* const resource : kLimited) {
    const auto most = TRY(Fields(call.body).Integer(resource, 0, kMost));
    if (most) limits[resource] = *most;
    if (!most && call.body.contains(resource)) limits.erase(resource);
  }
  if (!limits.empty()) TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  if (limits.contains("devices")) TRY(api.store.nodes.CheckAllKnow(store::kDeviceSchema));
  TRY(api.store.namespaces.SetLimits(space.name, limits));
  return WithUse(api, space.name);
}

Answer SetReach(Context& api, const Call& call) {
  const NamespaceId name = TRY(Resolve(api, call)).name;
  TRY(api.store.namespaces.SetReach(name, TRY(networks::ReadReach(api, call))));
  api.wake(api.cluster()->role.holder);
  return WithUse(api, name);
}

Answer SetPublicPorts(Context& api, const Call& call) {
  const NamespaceId name = TRY(Resolve(api, call)).name;
  const auto ports = PortRanges::Parse(TRY(Fields(call.body).Required("ports")));
  if (!ports) return InField("ports", tl::unexpected(ports.error()));
  TRY(api.store.namespaces.SetPublicPorts(name, ports->Text()));
  return WithUse(api, name);
}

/// A key that replaces another one has its rights, unless the call names others.
Answer PutKey(Context& api, const Call& call, const Namespace& space, const std::string& name) {
  const Fields fields(call.body);
  const auto lesser = std::ranges::find(space.lesser_keys, name, &NamespaceKey::name);
  const NamespaceKey before = lesser == space.lesser_keys.end() ? NamespaceKey() : *lesser;
  NamespaceKey key = TRY(ReadKey(name, TRY(fields.Required("key"))));
  key = TRY(WithRights(key, fields, before));
  if (key.expires_at != 0 && key.expires_at <= Now()) {
    return Fail(
        Code::kInvalid,
        "key {} has expired: give the new one a time with expires_in, or delete the key first",
        name);
  }
  // Older nodes do not know lesser keys, and would refuse their owners.
  if (key.IsLesser()) TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  TRY(api.store.namespaces.PutKey(space.name, key));
  return Json(name);
}

Answer AddKey(Context& api, const Call& call) {
  TRY(CheckMayChangeKeys(call.caller));
  const Namespace space = TRY(Resolve(api, call));
  return PutKey(api, call, space, TRY(Fields(call.body).Required("key_name")));
}

Answer ReplaceKey(Context& api, const Call& call) {
  TRY(CheckMayChangeKeys(call.caller));
  const Namespace space = TRY(Resolve(api, call));
  const std::string name =
      call.names.size() > 1 ? call.names[1] : TRY(Fields(call.body).Required("key_name"));
  if (std::ranges::count(space.key_names, name) == 0) {
    return Fail(Code::kNotFound, "key {:.63} of namespace {} not found", name, space.name);
  }
  return PutKey(api, call, space, name);
}

Answer DeleteKey(Context& api, const Call& call) {
  TRY(CheckMayChangeKeys(call.caller));
  TRY(api.store.namespaces.DeleteKey(TRY(Resolve(api, call)).name, call.names.at(1)));
  return Json(json::object());
}

Answer Trust(Context& api, const Call& call) {
  TRY(CheckMayChangeKeys(call.caller));
  const NamespaceId name = TRY(Resolve(api, call)).name;
  const NamespaceId other(TRY(Fields(call.body).RequiredName("external_namespace")));
  // A namespace that manages system administers the cluster.
  if (name == kSystemNamespace) {
    return Fail(Code::kForbidden, "the namespace system trusts nobody else");
  }
  if (other != kSystemNamespace && other != name) TRY(api.store.namespaces.Trust(name, other));
  return WithUse(api, name);
}

Answer EndTrust(Context& api, const Call& call) {
  TRY(CheckMayChangeKeys(call.caller));
  const NamespaceId name = TRY(Resolve(api, call)).name;
  const NamespaceId other(call.names.at(1));
  if (other == kSystemNamespace) {
    return Fail(Code::kForbidden, "every namespace trusts system");
  }
  TRY(api.store.namespaces.EndTrust(name, other));
  return WithUse(api, name);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{found.name.value, found.metadata};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"POST", "/auth", LogIn, Access::kPublic});
  table.push_back({"GET", "/auth/namespaces", List});
  table.push_back({"POST", "/auth/namespaces", Create, Access::kAdmin});
  table.push_back({"GET", "/auth/namespaces/{name}", Show});
  table.push_back({"DELETE", "/auth/namespaces/{name}", Delete, Access::kAdmin});
  table.push_back({"GET", "/auth/namespaces/{name}/keys", ListKeys});
  table.push_back({"POST", "/auth/namespaces/{name}/keys", AddKey});
  table.push_back({"PUT", "/auth/namespaces/{name}/keys", ReplaceKey});
  table.push_back({"PUT", "/auth/namespaces/{name}/keys/{key}", ReplaceKey});
  table.push_back({"DELETE", "/auth/namespaces/{name}/keys/{key}", DeleteKey});
  table.push_back({"PUT", "/auth/namespaces/{name}/limits", SetLimits, Access::kAdmin});
  table.push_back({"PUT", "/auth/namespaces/{name}/reach", SetReach, Access::kAdmin});
  table.push_back({"PUT", "/auth/namespaces/{name}/public-ports", SetPublicPorts, Access::kAdmin});
  table.push_back({"POST", "/auth/namespaces/{name}/trust", Trust});
  table.push_back({"DELETE", "/auth/namespaces/{name}/trust/{other}", EndTrust});
  AddMetadataRoutes(table, "/auth/namespaces/{name}", store::kNamespaceMetadata, FindMetadata);
}

}  // namespace sf::api::namespaces
