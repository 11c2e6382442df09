// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/control/context.h"
#include "node/model/namespace.h"
#include "node/types/namespace.h"

namespace sf::control {

/// Hashes `secret` for storage, and makes a new nonce.
Result<NamespaceKey> MakeKey(std::string name, const std::string& secret);
/// Only makes a new nonce.
NamespaceKey KeyWithHash(std::string name, std::string hash);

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
/// kConflict.
Result<NamespaceKey> AddKey(Context& context, const Request& request, const Namespace& space,
                            const KeyCreate& wanted);

/// Returns kNotFound unless there is a key of this name.
Result<NamespaceKey> ReplaceKey(Context& context, const Request& request, const Namespace& space,
                                const NamedKeyRequest& wanted);

/// Returns the keys and trusts that the key has set. They stay.
Result<KeyGrants> DeleteKey(Context& context, const Caller& caller, const Namespace& space,
                            const std::string& name);

}  // namespace sf::control
