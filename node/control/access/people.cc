// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/people.h"

#include <algorithm>

#include "node/control/access/keys.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

using Memberships = std::vector<store::Membership>;

/// An address belongs to one account for as long as any key is linked to that.
std::string KnownLink(const SsoProvider& provider, const Memberships& memberships) {
  const auto linked = std::ranges::find_if(
      memberships, [&](const store::Membership& one) { return provider.HasLinked(one.key.hash); });
  return linked == memberships.end() ? "" : linked->key.hash;
}

Result<Memberships> LinkInvitations(Context& context, const SsoProvider& provider,
                                    const std::string& email, const std::string& link) {
  return Together<Memberships>(
      context, store::Finish::kCommit, [&](Context& within) -> Result<Memberships> {
        Memberships memberships = TRY(within.store.people.LockMemberships(email));
        const std::string known = KnownLink(provider, memberships);
        if (!known.empty() && known != link) return memberships;
        for (store::Membership& one : memberships) {
          if (!one.key.hash.empty()) continue;
          one.key.hash = link;
          TRY(within.store.people.Link(one, provider.issuer));
        }
        return memberships;
      });
}

}  // namespace

Result<void> CheckIsSet(const SsoProvider& provider) {
  if (!provider.issuer.empty()) return {};
  return Fail(Code::kConflict,
              "single sign-on is not set up; an administrator can do that with sf sso set");
}

Result<void> SetSsoProvider(Context& context, const Request& request, const SsoProvider& provider) {
  TRY(context.store.people.SetProvider(provider));
  WakeAll(context);
  if (provider.issuer.empty()) return {};
  if (provider.NeedsEmailClaim()) {
    request.warnings.push_back(
        fmt::format("first logins will be refused, because Gitea and Forgejo call every address "
                    "verified; {}",
                    kSeeProviders));
  }
  std::size_t locked_out = 0;
  const auto rows = context.rows.Read().picture;
  for (const auto& [name_space, keys] : rows->keys) {
    for (const NamespaceKey& key : keys)
      locked_out +=
          IsPerson(key.name) && !key.hash.empty() && !provider.HasLinked(key.hash) ? 1 : 0;
  }
  if (locked_out == 0) return {};
  request.warnings.push_back(
      fmt::format("invitations that are linked to accounts at another issuer no longer work ({} in "
                  "all); renew each with sf namespace invite --email ADDRESS --replace",
                  locked_out));
  return {};
}

Result<NamespaceKey> AdmitPerson(Context& context, const Request& request, const Namespace& space,
                                 const std::string& email, const KeyRights& wanted) {
  TRY(CheckMayChangeKeys(request.caller, space));
  const auto name = ReadEmail(email);
  if (!name) return InField("email", std::unexpected(name.error()));
  // ReadEmail() accepts these, so that a stored one can still be removed.
  if (name->starts_with('.') || name->ends_with('.') || name->contains("..") ||
      name->contains(".@") || name->contains("@."))
    return WrongField("email", "{} has a misplaced dot", *name);
  const SsoProvider provider = TRY(context.store.people.Provider());
  TRY(CheckIsSet(provider));
  const std::string link = KnownLink(provider, TRY(context.store.people.LockMemberships(*name)));
  return WithRights(request, space, KeyWithHash(*name, link), wanted);
}

Result<Memberships> ClaimInvitations(Context& context, const SsoProvider& provider,
                                     const std::string& email, const std::string& subject) {
  const std::string link = provider.LinkTo(subject);
  const auto is_foreign = [&link](const store::Membership& one) { return one.key.hash != link; };
  context.rows.Invalidate();  // Another node may have just invited her.
  const store::Reading rows = context.rows.Read();
  Memberships memberships;
  for (const auto& [name_space, keys] : rows.picture->keys) {
    const auto key = std::ranges::find(keys, email, &NamespaceKey::name);
    if (key != keys.end()) memberships.push_back({name_space, *key});
  }
  if (provider.NeedsEmailClaim() && std::ranges::all_of(memberships, is_foreign)) {
    return Fail(Code::kUnauthorized,
                "{} may be unverified, because Gitea and Forgejo call every address verified "
                "(email_verified); an administrator must name a claim: {}",
                email, kSeeProviders);
  }
  // A person who has logged in before needs no database.
  if (rows.stale ? std::ranges::all_of(memberships, is_foreign)
                 : std::ranges::any_of(memberships, is_foreign))
    memberships = TRY(LinkInvitations(context, provider, email, link));

  if (memberships.empty())
    return Fail(Code::kForbidden, "{} is not invited; ask for an invitation to this address",
                email);
  const bool is_of_this_provider = !KnownLink(provider, memberships).empty();
  std::erase_if(memberships, is_foreign);
  if (!memberships.empty()) return memberships;
  if (is_of_this_provider) {
    return Fail(Code::kForbidden,
                "{} is linked to another account at the provider; an administrator must remove it "
                "with sf sso remove-user before it can be invited again",
                email);
  }
  return Fail(Code::kForbidden,
              "{} is linked to an account at another provider; ask for a new invitation (sf "
              "namespace invite --replace)",
              email);
}

}  // namespace sf::control
