// SPDX-License-Identifier: Apache-2.0
// These routes serve /auth/sso.
#include <algorithm>

#include "node/api/auth/oidc.h"
#include "node/api/resources.h"
#include "node/base/log.h"
#include "node/control/access/added_ssh_keys.h"
#include "node/control/access/key_deletion.h"
#include "node/control/access/keys.h"
#include "node/control/access/people.h"
#include "node/types/endpoints/service.h"
#include "node/types/endpoints/sso.h"
#include "node/types/error.h"

namespace sf::api::sso {
namespace {

SsoView ViewOfProvider(const SsoProvider& provider, const store::Picture& rows) {
  if (provider.issuer.empty()) return {};
  SsoView view{provider.issuer, provider.client_id, provider.authorization_endpoint};
  if (!provider.email_claim.empty()) view.email_claim = provider.email_claim;
  for (const NodeRecord& node : rows.nodes) {
    const std::string url = node.public_url + std::string(endpoints::kGetWebPage.path);
    if (!node.public_url.empty() && !std::ranges::contains(view.redirect_urls, url))
      view.redirect_urls.push_back(url);
  }
  return view;
}

Result<SsoView> ShowProvider(Context& api, const Call& /*call*/) {
  const auto rows = api.rows.Read().picture;
  return ViewOfProvider(SsoProvider::Parse(rows->cluster.sso), *rows);
}

Result<SsoView> SetProvider(Context& api, const Call& call, const SsoRequest& request) {
  // With a provider of its own, a key that expires could log in as anybody afterwards.
  TRY(control::CheckHasFullKey(call.caller));
  SsoProvider provider = TRY(DiscoverProvider(request, api.self));
  // A new secret alone must not lock everybody out.
  const SsoProvider before = TRY(api.store.people.Provider());
  if (!request.email_claim && before.issuer == provider.issuer)
    provider.email_claim = before.email_claim;
  TRY(control::SetSsoProvider(api.control, call.ToRequest(), provider));
  return ViewOfProvider(provider, *api.rows.Read().picture);
}

Result<Empty> UnsetProvider(Context& api, const Call& call) {
  TRY(control::CheckHasFullKey(call.caller));
  TRY(control::SetSsoProvider(api.control, call.ToRequest(), {}));
  return Empty();
}

/// Anybody can invite any address, so she must see who it was.
std::optional<GrantorView> FindInviter(Context& api, const store::Membership& membership) {
  if (api.rows.away()) return std::nullopt;
  for (const KeyHistory& one :
       api.store.grants.ListKeys(membership.name_space).value_or(std::vector<KeyHistory>())) {
    if (one.key.name != membership.key.name) continue;
    GrantorView inviter{one.set_by.name_space.value};
    if (IsPerson(one.set_by.key_name)) inviter.key = one.set_by.key_name;
    return inviter;
  }
  return std::nullopt;
}

Result<SsoLoginView> Redeem(Context& api, const SsoLoginRequest& request) {
  const SsoProvider provider = SsoProvider::Parse(api.rows.Read().picture->cluster.sso);
  TRY(control::CheckIsSet(provider));
  // A provider that hangs must leave threads for the users of keys.
  if (!api.provider_calls.Take()) {
    return std::unexpected(
        AtSsoStep("the token request", api.self,
                  {Code::kUnavailable, "too many concurrent logins; try again"}));
  }
  auto redeemed = RedeemCode(provider, request, api.self);
  api.provider_calls.GiveBack();
  const Identity person = TRY(std::move(redeemed));

  const ActorScope acting({.part = "single sign-on"});
  const auto memberships =
      control::ClaimInvitations(api.control, provider, person.email, person.subject);
  const auto refuse = [&api](const Error& error) {
    const char* const step = error.code == Code::kUnauthorized ? "the address" : "the invitation";
    return std::unexpected(AtSsoStep(step, api.self, error));
  };
  if (!memberships) return refuse(memberships.error());
  const std::chrono::seconds lifetime =
      request.for_cli ? Auth::kCliLoginLifetime : Auth::kSessionLifetime;
  SsoLoginView view{.email = person.email,
                    .expires_in = lifetime.count(),
                    .auth_age = person.auth_age,
                    .logout_url = person.logout_url};
  for (const store::Membership& one : *memberships) {
    if (Auth::HasExpired(one.key)) continue;
    view.namespaces.push_back({one.name_space.value,
                               api.auth.MakeLoginToken(one.name_space, one.key, lifetime),
                               one.key.read_only, FindInviter(api, one)});
  }
  if (!view.namespaces.empty()) return view;
  return refuse({Code::kForbidden, fmt::format("the invitation of {} has expired", person.email)});
}

Result<SsoLoginView> LogInPerson(Context& api, const Call& call, const SsoLoginRequest& request) {
  const NamespaceId any("single sign-on");  // No namespace can have this name.
  const std::string& source = call.request.remote_address;
  if (!api.auth.MayTry(any, source)) return Auth::TooManyFailures(source);
  auto view = Redeem(api, request);
  const bool is_wrong = !view && view.error().code != Code::kUnavailable;
  // The provider has vouched for an uninvited person, so she must not lock out a class behind the
  // same NAT.
  const bool is_uninvited = is_wrong && view.error().code == Code::kForbidden;
  api.auth.EndAttempt(any, source, view.has_value(), is_wrong && !is_uninvited);
  if (is_uninvited) api.auth.logins().NoteFailure(kSystemNamespace, source);
  if (!view) log::Warn("login refused source={} error={}", source, view.error().message);
  return view;
}

Result<UserRemovalView> RemoveUser(Context& api, const Call& call, const KeyDeletion& request) {
  const std::string email = TRY(ReadEmail(call.names.at(0)));
  const DeletedKey removal = TRY(control::RemovePerson(api.control, call.caller, email, request));
  UserRemovalView view{View(removal, call.caller)};
  view.ssh_keys = TRY(control::FindAddedSshKeys(api.control, call.caller, email));
  for (const NamespaceId& name : removal.namespaces) view.namespaces.push_back(name.value);
  if (view.namespaces.empty() && view.keys.empty() && view.trusts.empty() &&
      view.ssh_keys.empty() && view.deleted_keys.empty() && view.deleted_trusts.empty())
    return Fail(Code::kNotFound, "user {} not found, and nothing that she added is left", email);
  return view;
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kGetSso, ShowProvider);
  table.Add(endpoints::kSetSso, SetProvider);
  table.Add(endpoints::kUnsetSso, UnsetProvider);
  table.Add(endpoints::kSsoLogIn, LogInPerson);
  table.Add(endpoints::kRemoveUser, RemoveUser);
}

}  // namespace sf::api::sso
