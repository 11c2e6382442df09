// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/namespaces.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "node/base/port_ranges.h"
#include "node/base/uuid.h"
#include "node/control/access/keys.h"
#include "node/control/access/people.h"
#include "node/control/networks/network_edits.h"
#include "node/types/codec.h"

namespace sf::control {
namespace {

Result<void> CheckNamespaceName(const std::string& name) {
  if (IsName(name)) return {};
  return WrongField("namespace", "must be 1 to 63 letters, digits, '.', '-' and '_'");
}

std::string UnusedKeyName(const Namespace& space) {
  constexpr std::size_t kBytes = 4;
  std::string name;
  do {
    name = "invited-" + RandomHex(kBytes);
  } while (std::ranges::contains(space.key_names, name));
  return name;
}

void WarnIfNamedLikeChild(const Context& context, const Request& request, const std::string& name) {
  const auto rows = context.rows.Last();
  for (const auto& [parent, children] : rows->children) {
    if (name.starts_with(parent.value + ".") && !children.contains(NamespaceId(name))) {
      request.warnings.push_back(
          fmt::format("{} is not a child of {}; to create a child, specify parent (sf: --parent)",
                      name, parent));
    }
  }
}

/// Returns the parent of a new namespace, or an empty name. Its name alone never makes it a child.
Result<NamespaceId> ChooseParent(const Context& context, const Request& request,
                                 const std::string& name, const std::optional<std::string>& named) {
  const Caller& caller = request.caller;
  TRY(CheckNamespaceName(name));
  if (caller.IsAdmin() && !named) {
    WarnIfNamedLikeChild(context, request, name);
    return NamespaceId();
  }
  NamespaceId parent(named.value_or(caller.name_space.value));
  if (!caller.IsAdmin() && parent != caller.name_space)
    return Fail(Code::kForbidden, "you can create only children of {}", caller.name_space);
  if (!name.starts_with(parent.value + ".") || name.size() == parent.value.size() + 1) {
    return Fail(Code::kInvalid, "the name of a child of {0:.63} must begin with '{0:.63}.'",
                parent);
  }
  return parent;
}

std::unexpected<Error> NameInUse(const NamespaceId& name) {
  return Because(Reason::kNameInUse, Fail(Code::kConflict, "namespace {} already exists", name));
}

/// Returns false if it exists already, and has the parent that was asked for.
Result<bool> MakeNamespace(Context& context, const Caller& caller, const Namespace& wanted,
                           const std::optional<NamespaceKey>& key) {
  const auto made = Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    store::NamespaceStore& namespaces = within.store.namespaces;
    if (wanted.parent.empty()) {
      TRY(namespaces.Create(wanted.name, key, caller.AsGrantor()));
      for (const char* const resource : kDefaultQuotaResources)
        TRY(namespaces.SetHasDefaultQuota(wanted.name, resource, true));
      return {};
    }
    TRY(namespaces.CreateChild(wanted.name, wanted.parent));
    return key ? namespaces.PutKey(wanted.name, *key, caller.AsGrantor()) : Result<void>();
  });
  if (made) return true;
  if (made.error().code != Code::kConflict) return std::unexpected(made.error());
  if (!wanted.parent.empty() &&
      TRY(context.store.namespaces.Find(wanted.name)).parent != wanted.parent)
    return NameInUse(wanted.name);
  return false;
}

/// Applies a request for limits or a budget: null removes an entry, and an absent one stays.
template <class AmountsRequest>
Result<Limits> WithChanges(Limits amounts, const nlohmann::json& changes) {
  const nlohmann::json checked = ToApi(TRY(ReadRequest<AmountsRequest>(changes)));
  for (const auto& [resource, most] : checked.items()) {
    if (changes.contains(resource)) amounts.erase(resource);
    if (most.is_number()) amounts[resource] = most.template get<std::int64_t>();
  }
  return amounts;
}

Result<void> ChangeLimits(Context& context, const Caller& caller, const Namespace& space,
                          const nlohmann::json& changes) {
  const Limits limits = TRY(WithChanges<LimitsRequest>(space.limits, changes));
  const auto devices_in = [](const Limits& all) {
    return all.contains("devices") ? std::optional(all.at("devices")) : std::nullopt;
  };
  if (!caller.IsAdmin() && devices_in(limits) != devices_in(space.limits))
    return Fail(Code::kForbidden, "only the system namespace may set a limit for devices");
  store::NamespaceStore& namespaces = context.store.namespaces;
  bool ends_default = false;
  for (const char* const resource : kDefaultQuotaResources) {
    // A limit only hides the default, which may still hold for gateways: see store::kGateways.
    if (!changes.contains(resource) || limits.contains(resource)) continue;
    TRY(namespaces.SetHasDefaultQuota(space.name, resource, false));
    ends_default = true;
  }
  const auto nested = TRY(ReadRequest<LimitsRequest>(changes)).nested_virtualization;
  if (nested && *nested != space.nested_virtualization) {
    if (!caller.IsAdmin())
      return Fail(Code::kForbidden, "only the system namespace may set nested_virtualization");
    TRY(namespaces.SetNestedVirtualization(space.name, *nested));
  }
  if (nested && limits == space.limits && !ends_default) return {};
  return namespaces.SetLimits(space.name, limits);
}

/// Sets the quota of a new namespace, and warns of the limits of 0 that a child keeps.
Result<void> SetFirstLimits(Context& context, const Request& request, const Namespace& space,
                            const std::optional<LimitsRequest>& wanted) {
  nlohmann::json given = ToApi(wanted.value_or(LimitsRequest()), Spelling::kShortest);
  // Only the body tells null, which removes the default quota, from an absent field.
  for (const char* const resource : kDefaultQuotaResources) {
    if (wanted && space.parent.empty() && request.body.at("limits").contains(resource))
      given.emplace(resource, nullptr);
  }
  if (wanted) TRY(ChangeLimits(context, request.caller, space, given));
  std::vector<std::string> missing;
  for (const auto& [resource, most] : space.limits) {
    if (!given.contains(resource)) missing.push_back(resource);
  }
  if (missing.empty()) return {};
  request.warnings.push_back(
      fmt::format("{0} has a limit of 0 for {1}, because the budget of {2} requires a limit; raise "
                  "it with: sf namespace limit {0}",
                  space.name, fmt::join(missing, ", "), space.parent));
  return {};
}

Result<Namespace> NamespaceToInviteTo(Context& context, const Request& request,
                                      const std::string& name, const InvitationRequest& wanted) {
  auto space = FindNamespace(context, request.caller, name);
  if (!space && space.error().code == Code::kNotFound && request.caller.MayCreateNamespaces()) {
    Namespace fresh{.name = NamespaceId(name), .key_names = {}};
    fresh.parent = TRY(ChooseParent(context, request, name, wanted.parent));
    const bool is_new = TRY(MakeNamespace(context, request.caller, fresh, std::nullopt));
    space = context.store.namespaces.Find(fresh.name);
    if (space && is_new) {
      TRY(SetFirstLimits(context, request, *space, wanted.limits));
      return space;
    }
  }
  if (!space) return space;
  // A second person of this name would get the machines of the first.
  if (wanted.limits || wanted.parent.value_or(space->parent.value) != space->parent.value)
    return NameInUse(space->name);
  if (wanted.key_name || wanted.email || space->name == request.caller.name_space) return space;
  space = context.store.namespaces.Lock(space->name);
  if (!space || space->key_names.empty()) return space;
  auto refusal = NameInUse(space->name);
  refusal.error().message +=
      "; choose another name, or name a further key for that namespace (sf: --keyname)";
  return refusal;
}

}  // namespace

Result<Namespace> FindNamespace(const Context& context, const Caller& caller,
                                const std::string& name) {
  Namespace space = TRY(context.store.namespaces.Find(TRY(ManagedNamespace(caller, name))));
  if (space.state != "created") return Fail(Code::kNotFound, "namespace {} not found", space.name);
  return space;
}

Result<Namespace> FindGovernedNamespace(const Context& context, const Caller& caller,
                                        const std::string& name) {
  Namespace space = TRY(FindNamespace(context, caller, name));
  if (caller.Governs(space.name)) return space;
  return Fail(Code::kForbidden, "namespace {} is not your child, so only system may do this",
              space.name);
}

Result<Namespace> CreateNamespace(Context& context, const Request& request,
                                  const NamespaceCreate& wanted) {
  Namespace fresh{.name = NamespaceId(wanted.name_space), .key_names = {}};
  fresh.parent = TRY(ChooseParent(context, request, wanted.name_space, wanted.parent));
  std::optional<NamespaceKey> key;
  if (wanted.key_name) {
    key = TRY(AdmitKey(request, fresh, TRY(ReadRequest<NamedKeyRequest>(request.body))));
  } else {
    TRY(request.CheckLacks({"key", "read_only", "expires_in", "expiry"}, "requires key_name"));
  }
  const bool is_new = TRY(MakeNamespace(context, request.caller, fresh, key));
  if (!is_new && key) return NameInUse(fresh.name);
  return context.store.namespaces.Find(fresh.name);
}

Result<InvitationView> Invite(Context& context, const Request& request, const std::string& name,
                              const InvitationRequest& wanted) {
  constexpr std::size_t kSecretBytes = 16;
  if (wanted.email) {
    TRY(request.CheckLacks({"key_name"}, "cannot be combined with email"));
  } else if (!wanted.key_name) {
    TRY(request.CheckLacks({"replace"}, "requires key_name"));
  }
  return Together<InvitationView>(
      context, store::Finish::kCommit, [&](Context& within) -> Result<InvitationView> {
        const Namespace space = TRY(NamespaceToInviteTo(within, request, name, wanted));
        InvitationView view{.name_space = space.name.value, .reach = ReachView(space.reach)};
        SetDefaultQuota(view, TRY(within.store.namespaces.DefaultQuota(space.name)));
        NamespaceKey key;
        if (wanted.email) {
          key = TRY(AdmitPerson(within, request, space, *wanted.email, wanted));
          // After a typo, a stranger would be invited, and the sessions of a lost laptop would go
          // on.
          if (wanted.replace && !std::ranges::contains(space.key_names, key.name)) {
            return InField("email", Fail(Code::kNotFound,
                                         "{} not found in namespace {}; to invite her, leave out "
                                         "replace (sf: --replace)",
                                         key.name, space.name));
          }
          view.email = key.name;
        } else {
          view.key = RandomHex(kSecretBytes);
          key = TRY(AdmitKey(request, space,
                             {{static_cast<const KeyRights&>(wanted), *view.key},
                              wanted.key_name.value_or(UnusedKeyName(space))}));
        }
        TRY(StoreKey(within, request.caller, space, key, wanted.replace));
        view.key_name = key.name;
        view.read_only = key.read_only;
        if (key.expires_at != 0) view.expires_at = key.expires_at;
        return view;
      });
}

Result<void> SetLimits(Context& context, const Request& request, const std::string& name) {
  const NamespaceId id = TRY(FindGovernedNamespace(context, request.caller, name)).name;
  return Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    return ChangeLimits(within, request.caller, TRY(within.store.namespaces.Lock(id)),
                        request.body);
  });
}

Result<void> SetBudget(Context& context, const NamespaceId& name, const nlohmann::json& changes) {
  if (name == kSystemNamespace)
    return Fail(Code::kConflict, "the system namespace manages all others, and needs no budget");
  return Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    const Namespace space = TRY(within.store.namespaces.Lock(name));
    const Limits budget = TRY(WithChanges<BudgetRequest>(space.budget, changes));
    return within.store.namespaces.SetBudget(name, budget);
  });
}

Result<void> SetNamespaceReach(Context& context, const NamespaceId& name,
                               const nlohmann::json& reach) {
  TRY(context.store.namespaces.SetReach(name, TRY(ParseReach(reach))));
  WakeHolder(context);
  return {};
}

Result<Reach> SetDefaultReach(Context& context, const nlohmann::json& list) {
  Reach reach = TRY(ParseReach(list));
  if (reach.empty()) {
    return Fail(Code::kInvalid,
                "the default reach cannot be all; list the netblocks that new namespaces need, or "
                "set the reach of a single namespace");
  }
  TRY(context.store.namespaces.SetDefaultReach(reach));
  WakeAll(context);
  return reach;
}

Result<void> SetStopAfter(Context& context, const NamespaceId& name, std::int64_t seconds) {
  return context.store.namespaces.SetStopAfter(name, seconds);
}

Result<void> SetPublicPorts(Context& context, const NamespaceId& name, const std::string& ports) {
  const auto ranges = PortRanges::Parse(ports);
  if (!ranges) return InField("ports", std::unexpected(ranges.error()));
  return context.store.namespaces.SetPublicPorts(name, ranges->Text());
}

Result<void> AddTrust(Context& context, const Caller& caller, const Namespace& space,
                      const NamespaceId& other) {
  TRY(CheckHasFullKey(caller));
  // A namespace that manages system administers the cluster.
  if (space.name == kSystemNamespace)
    return Fail(Code::kForbidden, "the system namespace cannot trust other namespaces");
  if (other == kSystemNamespace || other == space.name || other == space.parent) return {};
  return context.store.namespaces.Trust(space.name, other, caller.AsGrantor());
}

Result<void> EndTrust(Context& context, const Caller& caller, const Namespace& space,
                      const NamespaceId& other) {
  TRY(CheckHasFullKey(caller));
  if (other == kSystemNamespace)
    return Fail(Code::kForbidden, "trust in the system namespace cannot be removed");
  if (other == space.parent)
    return Fail(Code::kForbidden, "{} is the parent of {}, and always manages it", other,
                space.name);
  TRY(context.store.namespaces.EndTrust(space.name, other));
  WakeAll(context);
  return {};
}

}  // namespace sf::control
