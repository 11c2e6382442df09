// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/namespace.h"
#include "node/types/namespace.h"

namespace sf::control {

/// Hashes `secret` for storage, and makes a new nonce.
Result<NamespaceKey> MakeKey(std::string name, const std::string& secret);
/// Only makes a new nonce.
NamespaceKey KeyWithHash(std::string name, std::string hash);

/// Whether `secret` is that of `key`. This costs a slow hash.
bool HasSecret(const NamespaceKey& key, const std::string& secret);

/// Returns those of `keys` that have `secret`. The keys that have expired last count as well,
/// because their holders still know the secret. `misses` collects the hashes that do not match, so
/// that a further call for the same secret skips them.
std::vector<NamespaceKey> KeysWithSecret(std::vector<NamespaceKey> keys, const std::string& secret,
                                         std::set<std::string>& misses);

/// Returns kConflict if a key of `name_space` with another name has `secret`. That tells whether a
/// guess is right, so call it only for somebody who may change the keys of this namespace.
Result<void> CheckSecretIsUnused(const store::NamespaceStore& namespaces,
                                 const NamespaceId& name_space, const std::string& key_name,
                                 const std::string& secret, std::set<std::string>& misses);

/// A key that may do less, or ends, must not be able to make itself another one.
Result<void> CheckHasFullKey(const Caller& caller);
/// An expiring key may change the keys of children, because AdmitKey() lets none outlast it.
Result<void> CheckMayChangeKeys(const Caller& caller, const Namespace& space);

/// Checks the request for a key of `space`, and returns the key. One that replaces another has its
/// rights, unless the request names others.
Result<NamespaceKey> AdmitKey(const Request& request, const Namespace& space,
                              const NamedKeyRequest& wanted);

/// Returns `key` with the `wanted` rights, if the caller may give them.
Result<NamespaceKey> WithRights(const Request& request, const Namespace& space, NamespaceKey key,
                                const KeyRights& wanted);

/// kConflict if its name is in use, unless it may replace that key.
Result<void> StoreKey(Context& context, const Caller& caller, const Namespace& space,
                      const NamespaceKey& key, bool may_replace);

/// Adds a key. If its name is in use, it replaces that key if `wanted` allows it, or returns
/// kConflict. It also returns that if another key of `space` has the secret.
Result<NamespaceKey> AddKey(Context& context, const Request& request, const Namespace& space,
                            const KeyCreate& wanted);

/// Returns kNotFound unless there is a key of this name.
Result<NamespaceKey> ReplaceKey(Context& context, const Request& request, const Namespace& space,
                                const NamedKeyRequest& wanted);

}  // namespace sf::control
