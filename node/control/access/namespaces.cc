// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/namespaces.h"

#include <algorithm>

#include "node/base/port_ranges.h"
#include "node/base/uuid.h"
#include "node/control/access/keys.h"
#include "node/control/networks/network_edits.h"
#include "node/store/features.h"
#include "node/types/codec.h"

namespace sf::control {
namespace {

Result<void> CheckNamespaceName(const std::string& name) {
  if (IsName(name)) return {};
  return Fail(Code::kInvalid, "namespace must be 1 to 63 letters, digits, '.', '-' and '_'");
}

std::string UnusedKeyName(const Namespace& space) {
  constexpr std::size_t kBytes = 4;
  std::string name;
  do {
    name = "invited-" + RandomHex(kBytes);
  } while (std::ranges::count(space.key_names, name) > 0);
  return name;
}

Result<Namespace> NamespaceToInviteTo(Context& context, const Request& request,
                                      const std::string& name, bool has_quota) {
  auto space = FindNamespace(context, request.caller, name);
  if (!space && space.error().code == Code::kNotFound && request.caller.IsAdmin()) {
    TRY(CheckNamespaceName(name));
    const auto made = context.store.namespaces.Create(NamespaceId(name), std::nullopt);
    if (!made && made.error().code != Code::kConflict) return tl::unexpected(made.error());
    space = FindNamespace(context, request.caller, name);
    if (made) return space;
  }
  // A second person of this name would get the machines of the first.
  if (space && has_quota)
    return Because(Reason::kNameInUse, Fail(Code::kConflict, "namespace {} exists already", name));
  return space;
}

}  // namespace

Result<Namespace> FindNamespace(const Context& context, const Caller& caller,
                                const std::string& name) {
  Namespace space = TRY(context.store.namespaces.Find(TRY(ManagedNamespace(caller, name))));
  if (space.state != "created") return Fail(Code::kNotFound, "namespace {} not found", space.name);
  return space;
}

Result<Namespace> CreateNamespace(Context& context, const Request& request,
                                  const NamespaceCreate& wanted) {
  TRY(CheckNamespaceName(wanted.name_space));
  const NamespaceId name(wanted.name_space);
  std::optional<NamespaceKey> key;
  if (wanted.key_name) {
    key = TRY(
        AdmitKey(context, request, Namespace(), TRY(ReadRequest<NamedKeyRequest>(request.body))));
  } else {
    request.Ignores({"key", "read_only", "expires_in", "expiry"}, "without key_name");
  }
  const auto made = context.store.namespaces.Create(name, key);
  if (!made && made.error().code != Code::kConflict) return tl::unexpected(made.error());
  if (!made) request.Ignores({"key_name"}, "because the namespace exists already");
  return context.store.namespaces.Find(name);
}

Result<InvitationView> Invite(Context& context, const Request& request, const std::string& name,
                              const InvitationRequest& wanted) {
  constexpr std::size_t kSecretBytes = 16;
  return Together<InvitationView>(
      context, store::Finish::kCommit, [&](Context& within) -> Result<InvitationView> {
        const Namespace space =
            TRY(NamespaceToInviteTo(within, request, name, wanted.limits.has_value()));
        if (wanted.limits) TRY(SetLimits(within, space, ToApi(*wanted.limits)));
        const std::string secret = RandomHex(kSecretBytes);
        const NamespaceKey key = TRY(PutKey(within, request, space,
                                            {{static_cast<const KeyRights&>(wanted), secret},
                                             wanted.key_name.value_or(UnusedKeyName(space))}));
        return InvitationView{
            .name_space = space.name.value,
            .key_name = key.name,
            .key = secret,
            .read_only = key.read_only,
            .expires_at = key.expires_at == 0 ? std::nullopt : std::optional(key.expires_at)};
      });
}

Result<void> SetLimits(Context& context, const Namespace& space, const nlohmann::json& changes) {
  const nlohmann::json checked = ToApi(TRY(ReadRequest<LimitsRequest>(changes)));
  Limits limits = space.limits;
  for (const auto& [resource, most] : checked.items()) {
    if (changes.contains(resource)) limits.erase(resource);
    if (!most.is_null()) limits[resource] = most.get<std::int64_t>();
  }
  if (!limits.empty()) TRY(context.store.nodes.CheckAllKnow(store::kSharingSchema));
  if (limits.contains("devices")) TRY(context.store.nodes.CheckAllKnow(store::kDeviceSchema));
  return context.store.namespaces.SetLimits(space.name, limits);
}

Result<void> SetNamespaceReach(Context& context, const NamespaceId& name,
                               const nlohmann::json& reach) {
  TRY(context.store.namespaces.SetReach(name, TRY(AdmitReach(context, reach))));
  WakeHolder(context);
  return {};
}

Result<void> SetPublicPorts(Context& context, const NamespaceId& name, const std::string& ports) {
  const auto ranges = PortRanges::Parse(ports);
  if (!ranges) return InField("ports", tl::unexpected(ranges.error()));
  return context.store.namespaces.SetPublicPorts(name, ranges->Text());
}

Result<void> AddTrust(Context& context, const Caller& caller, const NamespaceId& name,
                      const NamespaceId& other) {
  TRY(CheckMayChangeKeys(caller));
  // A namespace that manages system administers the cluster.
  if (name == kSystemNamespace)
    return Fail(Code::kForbidden, "the namespace system trusts nobody else");
  if (other == kSystemNamespace || other == name) return {};
  return context.store.namespaces.Trust(name, other);
}

Result<void> EndTrust(Context& context, const Caller& caller, const NamespaceId& name,
                      const NamespaceId& other) {
  TRY(CheckMayChangeKeys(caller));
  if (other == kSystemNamespace) return Fail(Code::kForbidden, "every namespace trusts system");
  return context.store.namespaces.EndTrust(name, other);
}

}  // namespace sf::control
