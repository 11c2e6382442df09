// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/keys.h"

#include <sodium.h>
#include <algorithm>
#include <chrono>
#include <cmath>

#include "node/base/line_end.h"
#include "node/base/uuid.h"
#include "node/model/person.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::control {
namespace {

constexpr std::size_t kLongestSecret = 1024;
constexpr std::size_t kKeyNonceBytes = 16;

// Argon2id with 4 MiB and two passes, about 5 ms: enough to make guessing a stored key expensive,
// and still acceptable for scripts, which log in for every command.
constexpr unsigned long long kHashPasses = 2;
constexpr std::size_t kHashMemory = std::size_t{4} << 20;

// Expired keys stay until somebody deletes them, and each would cost a hash.
constexpr std::size_t kMaxExpiredKeysCompared = 20;

std::int64_t EpochNow() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::seconds>(now).count();
}

/// Returns when a key ends, in seconds since the epoch, if `rights` say so.
Result<std::optional<std::int64_t>> EndOfKey(const KeyRights& rights) {
  const std::int64_t now = EpochNow();
  if (rights.expiry.is_null())
    return rights.expires_in ? std::optional(now + *rights.expires_in) : std::nullopt;
  if (rights.expires_in) return WrongPair("expiry", "cannot be combined with", "expires_in");
  if (!rights.expiry.is_number())
    return WrongField("expiry", "is not a number of seconds since 1970");
  const double end = std::floor(rights.expiry.get<double>());
  if (end <= static_cast<double>(now))
    return WrongField("expiry", "is in the past; expected a future time, in seconds since 1970");
  if (end > static_cast<double>(now + kLongestKeySeconds))
    return WrongField("expiry",
                      "is more than ten years in the future; expected seconds since 1970");
  return std::optional(static_cast<std::int64_t>(end));
}

}  // namespace

Result<NamespaceKey> MakeKey(std::string name, const std::string& secret) {
  char hash[crypto_pwhash_STRBYTES];
  if (crypto_pwhash_str(hash, secret.data(), secret.size(), kHashPasses, kHashMemory) != 0) {
    return Fail(Code::kUnavailable, "not enough memory to hash the key {}", name);
  }
  return KeyWithHash(std::move(name), hash);
}

NamespaceKey KeyWithHash(std::string name, std::string hash) {
  return {std::move(name), std::move(hash), RandomHex(kKeyNonceBytes)};
}

// Ignores a line end after `secret`, which comes from a file. Older releases have stored keys with
// a line end, and those stay valid.
bool HasSecret(const NamespaceKey& key, const std::string& secret) {
  const auto is_hash_of = [&key](const std::string& text) {
    return crypto_pwhash_str_verify(key.hash.c_str(), text.data(), text.size()) == 0;
  };
  const std::string line = WithoutLineEnd(secret);
  return is_hash_of(line) || (line != secret && is_hash_of(secret));
}

std::vector<NamespaceKey> KeysWithSecret(std::vector<NamespaceKey> keys, const std::string& secret,
                                         std::set<std::string>& misses) {
  const std::int64_t now = EpochNow();
  std::ranges::stable_sort(keys, std::ranges::greater(), &NamespaceKey::expires_at);
  std::size_t expired = 0;
  std::vector<NamespaceKey> found;
  for (NamespaceKey& key : keys) {
    if (IsPerson(key.name)) continue;
    const bool has_expired = key.expires_at != 0 && key.expires_at <= now;
    if (has_expired && ++expired > kMaxExpiredKeysCompared) continue;
    if (!misses.contains(key.hash) && HasSecret(key, secret)) {
      found.push_back(std::move(key));
    } else {
      misses.insert(key.hash);
    }
  }
  return found;
}

Result<void> CheckSecretIsUnused(const store::NamespaceStore& namespaces,
                                 const NamespaceId& name_space, const std::string& key_name,
                                 const std::string& secret, std::set<std::string>& misses) {
  std::vector<NamespaceKey> others = TRY(namespaces.Keys(name_space));
  std::erase_if(others, [&](const NamespaceKey& key) { return key.name == key_name; });
  if (KeysWithSecret(std::move(others), secret, misses).empty()) return {};
  return InField("key", Fail(Code::kConflict,
                             "another key of {} has the same secret, so a login could not tell "
                             "them apart; choose another secret",
                             name_space));
}

Result<void> CheckMayChangeKeys(const Caller& caller, const Namespace& space) {
  return space.parent == caller.name_space ? Result<void>() : CheckHasFullKey(caller);
}

Result<void> CheckHasFullKey(const Caller& caller) {
  if (!caller.HasLesserKey()) return {};
  return Fail(Code::kForbidden,
              "key {} has an expiry time, so it cannot change trust, or create or delete keys{}",
              caller.key_name, caller.has_budget ? " except in child namespaces" : "");
}

Result<NamespaceKey> AdmitKey(const Request& request, const Namespace& space,
                              const NamedKeyRequest& wanted) {
  TRY(CheckMayChangeKeys(request.caller, space));
  const std::string& name = wanted.key_name;
  const std::string secret = WithoutLineEnd(wanted.key);
  if (name.starts_with("_service_key"))
    return Fail(Code::kForbidden, "key names beginning with _service_key are reserved");
  if (!IsName(name))
    return WrongField("key_name", "must be 1 to 63 letters, digits, '.', '-' and '_'");
  if (secret.empty()) return Fail(Code::kInvalid, "key is an empty line");
  if (secret.size() > kLongestSecret)
    return Fail(Code::kInvalid, "key is longer than {} bytes", kLongestSecret);

  return WithRights(request, space, TRY(MakeKey(name, secret)), wanted);
}

Result<NamespaceKey> WithRights(const Request& request, const Namespace& space, NamespaceKey key,
                                const KeyRights& wanted) {
  const std::string& name = key.name;
  const auto lesser = std::ranges::find(space.lesser_keys, name, &NamespaceKey::name);
  const NamespaceKey before = lesser == space.lesser_keys.end() ? NamespaceKey() : *lesser;
  key.read_only = wanted.read_only.value_or(before.read_only);
  const std::optional<std::int64_t> end = TRY(EndOfKey(wanted));
  key.expires_at = end.value_or(before.expires_at);
  if (key.expires_at != 0 && key.expires_at <= EpochNow()) {
    return Fail(Code::kInvalid,
                "key {} has expired: set a new lifetime with expires_in, or delete the key first",
                name);
  }
  if (const std::int64_t latest = request.caller.key_expires_at; latest != 0) {
    if (end > latest) {
      return InField(wanted.expires_in ? "expires_in" : "expiry",
                     Fail(Code::kForbidden,
                          "key {} would outlast your own key; choose a shorter lifetime, or none "
                          "to let both expire together",
                          name));
    }
    if (key.expires_at == 0 || key.expires_at > latest) {
      key.expires_at = latest;
      request.warnings.emplace_back("the new key will expire at the same time as your own key");
    }
  }
  return key;
}

Result<NamespaceKey> AddKey(Context& context, const Request& request, const Namespace& space,
                            const KeyCreate& wanted) {
  NamespaceKey key = TRY(AdmitKey(request, space, wanted));
  // The first check computes the hashes without a lock. The second sees keys that came meanwhile.
  std::set<std::string> misses;
  TRY(CheckSecretIsUnused(context.store.namespaces, space.name, key.name, wanted.key, misses));
  TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    TRY(StoreKey(within, request.caller, space, key, wanted.replace));
    return CheckSecretIsUnused(within.store.namespaces, space.name, key.name, wanted.key, misses);
  }));
  return key;
}

Result<void> StoreKey(Context& context, const Caller& caller, const Namespace& space,
                      const NamespaceKey& key, bool may_replace) {
  return Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    const Namespace locked = TRY(within.store.namespaces.Lock(space.name));
    const bool exists = std::ranges::contains(locked.key_names, key.name);
    if (exists && !may_replace && IsPerson(key.name)) {
      return Because(
          Reason::kNameInUse,
          InField("email", Fail(Code::kConflict,
                                "{} is already invited to {}; to end her sessions or "
                                "change her rights, replace the invitation (sf: --replace)",
                                key.name, space.name)));
    }
    if (exists && !may_replace) {
      return Because(Reason::kNameInUse,
                     InField("key_name", Fail(Code::kConflict,
                                              "key {} of {} already exists; choose another name, "
                                              "or replace it (sf: --replace)",
                                              key.name, space.name)));
    }
    TRY(within.store.namespaces.PutKey(space.name, key, caller.AsGrantor()));
    if (exists) WakeAll(within);
    return {};
  });
}

Result<NamespaceKey> ReplaceKey(Context& context, const Request& request, const Namespace& space,
                                const NamedKeyRequest& wanted) {
  TRY(CheckMayChangeKeys(request.caller, space));
  if (!std::ranges::contains(space.key_names, wanted.key_name))
    return Fail(Code::kNotFound, "key {:.63} of namespace {} not found", wanted.key_name,
                space.name);
  return AddKey(context, request, space, {wanted, /*replace=*/true});
}

}  // namespace sf::control
