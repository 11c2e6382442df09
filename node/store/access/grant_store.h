// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/model/namespace.h"
#include "node/model/scope.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// A key's last use is written at most once in so many seconds.
inline constexpr std::int64_t kKeyUsePeriod = 3600;

/// Call it before `by` sets a key or a trust in `name`. Returns kUnauthorized if it has lost its
/// key or its trust since its request was admitted. Otherwise it takes the lock of
/// GrantStore::Lock().
Result<void> LockGrantor(Session& session, const NamespaceId& name, const Grantor& by);

/// Records who has set the key or trust `id` in `name`. `replaced` is the nonce of the key's former
/// secret, or empty.
Result<void> AddGrant(Session& session, const NamespaceId& name, const std::string& id,
                      const Grantor& by, const std::string& replaced = "");
Result<void> EndGrant(Session& session, const std::string& id);
/// Ends all grants in `name`, and the trust of others in it.
Result<void> EndGrantsOf(Session& session, const NamespaceId& name);

/// The history of keys and trust. It decides no right. Older releases record nothing, so any key
/// or trust may lack it.
///
/// Thread: HTTP or worker (blocks).
class GrantStore {
 public:
  explicit GrantStore(Database& database) : database_(database) {}

  /// Within Store::Together(), keeps all keys from setting others. So a key that is being deleted
  /// cannot escape by adding a successor.
  Result<void> Lock();

  Result<std::vector<KeyHistory>> ListKeys(const NamespaceId& name) const;  ///< by name

  /// Returns what `key` has set with any of its secrets, in the namespaces `among`. It
  /// follows deleted keys, and other namespaces. It leaves out what another key with the nonce
  /// `spared` has set. kNotFound.
  Result<KeyGrants> FindGrantsOf(const NamespaceId& name, const std::string& key,
                                 const NamespaceScope& among, const std::string& spared = "") const;

  /// Returns what any key with the name `email` has set, also one that is deleted.
  Result<KeyGrants> FindGrantsOfPerson(const std::string& email, const std::string& spared) const;

  /// Records a use at `time`, unless the last one is recent. Returns the time that is stored.
  Result<std::int64_t> RecordUse(const NamespaceId& name, const std::string& nonce,
                                 std::int64_t time);

  /// Removes up to `limit` grants that ended more than `age_s` seconds ago, and that lead to no
  /// other one.
  Result<std::int64_t> Reap(double age_s, int limit);

 private:
  Database& database_;
};

}  // namespace sf::store
