// SPDX-License-Identifier: Apache-2.0
// /auth and /auth/namespaces.
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "node/api/resources.h"
#include "node/base/release.h"
#include "node/base/text.h"
#include "node/control/access/added_ssh_keys.h"
#include "node/control/access/cleaning.h"
#include "node/control/access/key_deletion.h"
#include "node/control/access/keys.h"
#include "node/control/access/namespaces.h"
#include "node/store/schema.h"
#include "node/types/endpoints/namespaces.h"
#include "node/types/error.h"

namespace sf::api::namespaces {
namespace {

Answer Welcome(Context& api, const Call& call, const Auth::Token& token) {
  SessionView session{.access_token = token.text,
                      .expires_in = token.lifetime.count(),
                      .release = ThisRelease(),
                      .key_name = token.caller.key_name,
                      .read_only = token.caller.read_only,
                      .manages_keys = !token.caller.HasLesserKey(),
                      .has_budget = api.rows.Last()->children.contains(token.caller.name_space)};
  const auto cluster = api.cluster();
  for (const MemberView& member : cluster->members) {
    if (const auto url = ApiUrlOf(*cluster, member.name)) session.nodes.push_back(*url);
  }
  return FromRows(call, ToApi(session));
}

Answer LogIn(Context& api, const Call& call, const LoginRequest& request) {
  // The local socket needs no token. Its clients log in to learn the nodes.
  if (call.request.from_root && request.key.empty())
    return Welcome(api, call, {"none", Auth::kTokenLifetime, Caller::System()});
  if (request.name_space.empty()) return MissingField("namespace");
  if (request.key.empty()) return MissingField("key");
  const NamespaceId name_space(request.name_space);
  const std::string& source = call.request.remote_address;
  const std::chrono::seconds lifetime =
      request.session ? Auth::kSessionLifetime : Auth::kTokenLifetime;
  if (!api.auth.MayTry(name_space, source)) return Auth::TooManyFailures(source);
  return Welcome(api, call, TRY(api.auth.LogIn(name_space, request.key, source, lifetime)));
}

Result<NamespaceView> ViewWithDefaultQuota(Context& api, const Namespace& space) {
  NamespaceView view = View(space);
  SetDefaultQuota(view, TRY(api.store.namespaces.DefaultQuota(space.name)));
  return view;
}

Result<NamespaceView> ViewWithUsage(Context& api, const Namespace& space) {
  NamespaceView view = TRY(ViewWithDefaultQuota(api, space));
  view.used = TRY(api.store.namespaces.Use(space.name));
  if (view.budget) {
    view.effective_budget = TRY(api.store.namespaces.EffectiveBudget(space.name));
    view.assigned = TRY(api.store.namespaces.Assigned(space.name));
  }
  return view;
}

Result<std::vector<NamespaceView>> List(Context& api, const Call& call,
                                        const NamespaceQuery& query) {
  std::vector<NamespaceView> views;
  for (const Namespace& space : TRY(api.store.namespaces.List(call.caller.Managed()))) {
    auto view = query.usage ? ViewWithUsage(api, space) : Result<NamespaceView>(View(space));
    // It may have been deleted meanwhile.
    if (view || view.error().code != Code::kNotFound) views.push_back(TRY(std::move(view)));
  }
  return views;
}

Result<NamespaceView> Create(Context& api, const Call& call, const NamespaceCreate& request) {
  return ViewWithDefaultQuota(
      api, TRY(control::CreateNamespace(api.control, call.ToRequest(), request)));
}

Result<Namespace> Resolve(Context& api, const Call& call) {
  return control::FindNamespace(api.control, call.caller, call.names.at(0));
}

/// Also shows a deleted one, because clients that wait for the deletion read this state.
Result<NamespaceView> Show(Context& api, const Call& call) {
  const NamespaceId name = TRY(control::ManagedNamespace(call.caller, call.names.at(0)));
  return ViewWithUsage(api, TRY(api.store.namespaces.Find(name)));
}

Result<Empty> Delete(Context& api, const Call& call) {
  TRY(control::DeleteNamespace(api.control, call.caller, NamespaceId(call.names.at(0))));
  return Empty();
}

Result<CleanView> Clean(Context& api, const Call& call, const CleanRequest& request) {
  return control::CleanNamespace(api.control, call.caller, request);
}

Result<std::vector<std::string>> ListKeys(Context& api, const Call& call) {
  return TRY(Resolve(api, call)).key_names;
}

Result<std::vector<KeyView>> ListKeyHistory(Context& api, const Call& call) {
  std::vector<KeyView> views;
  for (const KeyHistory& key : TRY(api.store.grants.ListKeys(TRY(Resolve(api, call)).name)))
    views.push_back(View(key, call.caller));
  return views;
}

/// Returns the {key} of the path. An address may be typed in any case.
std::string KeyNameIn(const Call& call) {
  const std::string& name = call.names.at(1);
  return IsPerson(name) ? Lowered(name) : name;
}

Result<KeyGrantsView> ShowKeyGrants(Context& api, const Call& call) {
  const NamespaceId name = TRY(Resolve(api, call)).name;
  const std::string key = KeyNameIn(call);
  KeyGrantsView view =
      View(TRY(api.store.grants.FindGrantsOf(name, key, call.caller.Managed())), call.caller);
  if (IsPerson(key)) view.ssh_keys = TRY(control::FindAddedSshKeys(api.control, call.caller, key));
  return view;
}

Edited AmountsOf(const NamespaceId& name, std::string_view noun, Limits Namespace::* amounts) {
  return {fmt::format("the {} of {}", noun, name),
          [name, amounts](store::Store& store) -> Result<nlohmann::json> {
            const Namespace space = TRY(store.namespaces.Lock(name));
            return ToApi(space.*amounts);
          }};
}

Result<NamespaceView> SetBudget(Context& api, const Call& call) {
  const NamespaceId name = TRY(Resolve(api, call)).name;
  TRY(IfExpected(
      api.control, call, AmountsOf(name, "budget", &Namespace::budget),
      [&](control::Context& context) { return control::SetBudget(context, name, call.body); }));
  return Show(api, call);
}

Result<NamespaceView> SetLimits(Context& api, const Call& call) {
  const NamespaceId name = TRY(Resolve(api, call)).name;
  TRY(IfExpected(api.control, call, AmountsOf(name, "quota", &Namespace::limits),
                 [&](control::Context& context) {
                   return control::SetLimits(context, call.ToRequest(), name.value);
                 }));
  return Show(api, call);
}

Edited SettingOf(const NamespaceId& name, std::string_view noun) {
  return {fmt::format("the {} of {}", noun, name),
          [name](store::Store& store) -> Result<nlohmann::json> {
            return ToApi(View(TRY(store.namespaces.Lock(name))));
          }};
}

Result<NamespaceView> SetReach(Context& api, const Call& call, const ReachRequest& request) {
  const NamespaceId name = TRY(Resolve(api, call)).name;
  TRY(IfExpected(api.control, call, SettingOf(name, "reach"), [&](control::Context& context) {
    return control::SetNamespaceReach(context, name, request.reach);
  }));
  return Show(api, call);
}

Result<DefaultReachView> ShowDefaultReach(Context& /*api*/, const Call& call) {
  return DefaultReachView{ReachView(DefaultReach(call.rows.picture->cluster.default_reach))};
}

Result<DefaultReachView> SetDefaultReach(Context& api, const Call& /*call*/,
                                         const DefaultReachView& request) {
  return DefaultReachView{ReachView(TRY(control::SetDefaultReach(api.control, request.reach)))};
}

Result<NamespaceView> SetStopAfter(Context& api, const Call& call,
                                   const StopAfterRequest& request) {
  const NamespaceId name = TRY(Resolve(api, call)).name;
  TRY(IfExpected(api.control, call, SettingOf(name, "time limit"), [&](control::Context& context) {
    return control::SetStopAfter(context, name, request.stop_after.value_or(0));
  }));
  return Show(api, call);
}

Result<NamespaceView> SetPublicPorts(Context& api, const Call& call,
                                     const PublicPortsRequest& request) {
  TRY(control::SetPublicPorts(api.control, TRY(Resolve(api, call)).name, request.ports));
  return Show(api, call);
}

Result<std::string> AddKey(Context& api, const Call& call, const KeyCreate& request) {
  return TRY(control::AddKey(api.control, call.ToRequest(), TRY(Resolve(api, call)), request)).name;
}

Result<std::string> ReplaceKey(Context& api, const Call& call, const NamedKeyRequest& request) {
  const Namespace space = TRY(Resolve(api, call));
  return TRY(control::ReplaceKey(api.control, call.ToRequest(), space, request)).name;
}

Result<std::string> ReplaceNamedKey(Context& api, const Call& call, const KeyRequest& request) {
  return ReplaceKey(api, call, {request, call.names.at(1)});
}

Result<KeyDeletionView> DeleteKey(Context& api, const Call& call, const KeyDeletion& request) {
  const Namespace space = TRY(Resolve(api, call));
  const std::string key = KeyNameIn(call);
  KeyDeletionView view =
      View(TRY(control::DeleteKey(api.control, call.caller, space, key, request)), call.caller);
  if (IsPerson(key)) view.ssh_keys = TRY(control::FindAddedSshKeys(api.control, call.caller, key));
  return view;
}

/// Prefers a node that is up.
Result<std::optional<std::string>> FindPublicUrl(Context& api) {
  std::optional<std::string> url;
  const auto cluster = api.cluster();
  for (const NodeRecord& node : TRY(api.store.nodes.ListWithoutUse())) {
    if (node.public_url.empty()) continue;
    url = node.public_url;
    if (ApiUrlOf(*cluster, node.name)) break;
  }
  return url;
}

Result<InvitationView> Invite(Context& api, const Call& call, const InvitationRequest& request) {
  auto url = TRY(FindPublicUrl(api));
  InvitationView view =
      TRY(control::Invite(api.control, call.ToRequest(), call.names.at(0), request));
  view.public_url = std::move(url);
  return view;
}

Result<NamespaceView> Trust(Context& api, const Call& call, const TrustRequest& request) {
  const NamespaceId other(request.external_namespace);
  TRY(control::AddTrust(api.control, call.caller, TRY(Resolve(api, call)), other));
  return Show(api, call);
}

Result<NamespaceView> EndTrust(Context& api, const Call& call) {
  const NamespaceId other(call.names.at(1));
  TRY(control::EndTrust(api.control, call.caller, TRY(Resolve(api, call)), other));
  return Show(api, call);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{store::kNamespaceMetadata, found.name.value, found.metadata};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kLogIn, LogIn);
  table.Add(endpoints::kListNamespaces, List);
  table.Add(endpoints::kCreateNamespace, Create);
  table.Add(endpoints::kGetNamespace, Show);
  table.Add(endpoints::kDeleteNamespace, Delete);
  table.AddDelegable(endpoints::kCleanNamespace, Clean);
  table.Add(endpoints::kListKeys, ListKeys);
  table.Add(endpoints::kListKeyHistory, ListKeyHistory);
  table.Add(endpoints::kGetKeyGrants, ShowKeyGrants);
  table.Add(endpoints::kAddKey, AddKey);
  table.Add(endpoints::kReplaceKey, ReplaceKey);
  table.Add(endpoints::kReplaceNamedKey, ReplaceNamedKey);
  table.Add(endpoints::kDeleteKey, DeleteKey);
  table.Add(endpoints::kInvite, Invite);
  table.Add(endpoints::kSetLimits, SetLimits);
  table.Add(endpoints::kSetBudget, SetBudget);
  table.Add(endpoints::kSetNamespaceReach, SetReach);
  table.Add(endpoints::kGetDefaultReach, ShowDefaultReach);
  table.Add(endpoints::kSetDefaultReach, SetDefaultReach);
  table.Add(endpoints::kSetNamespaceStopAfter, SetStopAfter);
  table.Add(endpoints::kSetNamespacePublicPorts, SetPublicPorts);
  table.Add(endpoints::kAddTrust, Trust);
  table.Add(endpoints::kDeleteTrust, EndTrust);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kNamespaceMetadata);
  AllowExpect(table, endpoints::kSetLimits);
  AllowExpect(table, endpoints::kSetBudget);
  AllowExpect(table, endpoints::kSetNamespaceReach);
  AllowExpect(table, endpoints::kSetNamespaceStopAfter);
}

}  // namespace sf::api::namespaces
