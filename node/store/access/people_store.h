// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/model/namespace.h"
#include "node/model/person.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

struct Membership {
  NamespaceId name_space;
  NamespaceKey key;
};

/// An SSH key that a person has added.
struct AddedSshKey {
  std::string digest;       ///< of `data`
  InstanceId lineage = {};  ///< to whose agent she has sent it; empty: she has put it into settings
  std::string name = {}, data = {};  ///< as in images::NamedSshKey
  bool is_recent = false;            ///< The request that has added it may still be in progress.
};

/// The provider of single sign-on, and what a person has beyond her keys.
///
/// Thread: HTTP or worker (blocks).
class PeopleStore {
 public:
  PeopleStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  Result<SsoProvider> Provider() const;
  /// A provider without an issuer turns single sign-on off.
  Result<void> SetProvider(const SsoProvider& provider);

  /// Returns her keys in all namespaces, and locks them until the enclosing transaction ends.
  Result<std::vector<Membership>> LockMemberships(const std::string& email);
  /// Stores the hash of the key, which was empty.
  Result<void> Link(const Membership& membership, const std::string& issuer);

  Result<void> AddSshKey(const std::string& email, const AddedSshKey& key);
  Result<std::vector<AddedSshKey>> ListSshKeys(const std::string& email) const;
  Result<void> DeleteSshKey(const std::string& email, const AddedSshKey& key);
  /// Forgets that anybody has sent `key` to the agent of its lineage.
  Result<void> DeleteSshKeyOfGuest(const AddedSshKey& key);

 private:
  Database& database_;
  EventStore& events_;
};

}  // namespace sf::store
