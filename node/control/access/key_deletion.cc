// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/key_deletion.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>
#include <vector>

#include "node/control/access/keys.h"
#include "node/types/action.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Returns an empty text if there are none.
std::string ListInWords(const KeyGrants& grants) {
  constexpr std::size_t kMaxListed = 100;
  std::vector<std::string> all;
  all.reserve(grants.keys.size() + grants.trusts.size());
  for (const KeyHistory& one : grants.keys)
    all.push_back(fmt::format("the key {} of {}", one.key.name, one.name_space));
  for (const TrustHistory& one : grants.trusts)
    all.push_back(fmt::format("the trust of {} in {}", one.name_space, one.trusted));
  return fmt::format(
      "{}{}", fmt::join(all | std::views::take(kMaxListed), ", "),
      all.size() > kMaxListed ? fmt::format(", and {} more", all.size() - kMaxListed) : "");
}

Result<void> DeleteAll(Context& context, const Caller& caller, const KeyGrants& grants) {
  for (const KeyHistory& one : grants.keys) {
    TRY(CheckMayChangeKeys(caller, TRY(context.store.namespaces.Lock(one.name_space))));
    TRY(context.store.namespaces.DeleteKey(one.name_space, one.key.name));
  }
  for (const TrustHistory& one : grants.trusts) {
    TRY(CheckHasFullKey(caller));
    TRY(context.store.namespaces.EndTrust(one.name_space, one.trusted));
  }
  return {};
}

/// Decides about `deletion.kept`, which has all that the key `name` has set.
Result<void> SettleGrants(Context& context, const Caller& caller, const std::string& name,
                          const KeyDeletion& wanted, DeletedKey& deletion) {
  const auto is_callers = [&caller](const KeyHistory& one) {
    return one.name_space == caller.name_space && one.key.name == caller.key_name;
  };
  KeyGrants added = deletion.kept;
  const auto admits_caller = [&caller](const TrustHistory& one) {
    return one.trusted == caller.name_space;
  };
  std::erase_if(added.keys, is_callers);
  std::erase_if(added.trusts, admits_caller);
  const std::string list = ListInWords(added);
  if (list.empty() || wanted.keep_added) return {};

  if (name == caller.key_name && std::ranges::contains(deletion.namespaces, caller.name_space)) {
    if (!wanted.with_added) return {};
    return InField("with_added",
                   Fail(Code::kConflict,
                        "{} is your own key, and deleting it together with {} could lock everybody "
                        "out; send the request with another key",
                        name, list));
  }
  if (!wanted.with_added) {
    return Because(Reason::kHasAdded,
                   Fail(Code::kConflict,
                        "{} has added {}; to delete these too, set with_added (sf: --with-added), "
                        "or else keep_added (sf: --keep-added)",
                        name, list));
  }
  TRY(DeleteAll(context, caller, added));
  std::erase_if(deletion.kept.keys, std::not_fn(is_callers));
  std::erase_if(deletion.kept.trusts, std::not_fn(admits_caller));
  deletion.deleted = std::move(added);
  return {};
}

/// `remove` deletes the key itself, and finds its grants.
Result<DeletedKey> Delete(Context& context, const Caller& caller, const std::string& name,
                          const KeyDeletion& wanted,
                          const std::function<Result<DeletedKey>(store::Store&)>& remove) {
  if (wanted.with_added && wanted.keep_added)
    return WrongPair("with_added", "cannot be combined with", "keep_added");
  const auto finish = wanted.dry_run ? store::Finish::kRollBack : store::Finish::kCommit;
  return Together<DeletedKey>(context, finish, [&](Context& within) -> Result<DeletedKey> {
    DeletedKey deletion = TRY(remove(within.store));
    TRY(SettleGrants(within, caller, name, wanted, deletion));
    WakeAll(within);
    return deletion;
  });
}

}  // namespace

Result<DeletedKey> DeleteKey(Context& context, const Caller& caller, const Namespace& space,
                             const std::string& name, const KeyDeletion& wanted) {
  TRY(CheckMayChangeKeys(caller, space));
  return Delete(context, caller, name, wanted, [&](store::Store& store) -> Result<DeletedKey> {
    TRY(store.namespaces.Lock(space.name));
    TRY(store.grants.Lock());
    KeyGrants grants = TRY(
        store.grants.FindGrantsOf(space.name, name, caller.Managed(), caller.AsGrantor().nonce));
    TRY(store.namespaces.DeleteKey(space.name, name));
    return DeletedKey{.kept = std::move(grants), .namespaces = {space.name}};
  });
}

Result<DeletedKey> RemovePerson(Context& context, const Caller& caller, const std::string& email,
                                const KeyDeletion& wanted) {
  TRY(CheckHasFullKey(caller));
  return Delete(context, caller, email, wanted, [&](store::Store& store) -> Result<DeletedKey> {
    TRY(store.grants.Lock());
    DeletedKey deletion;
    for (const store::Membership& one : TRY(store.people.LockMemberships(email))) {
      TRY(store.namespaces.DeleteKey(one.name_space, email));
      deletion.namespaces.push_back(one.name_space);
    }
    if (!deletion.namespaces.empty())
      TRY(store.events.Add({Action::kPersonRemoved, kSystemNamespace, {{"email", email}}}));
    deletion.kept = TRY(store.grants.FindGrantsOfPerson(email, caller.AsGrantor().nonce));
    return deletion;
  });
}

}  // namespace sf::control
