// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/model/namespace.h"
#include "node/model/scope.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Namespaces with their keys, quotas, budgets and children, and whom they trust.
///
/// Thread: HTTP or worker (blocks).
class NamespaceStore {
 public:
  NamespaceStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// kConflict if it exists. A deleted namespace of this name is replaced.
  Result<void> Create(const NamespaceId& name, const std::optional<NamespaceKey>& key,
                      const Grantor& by = {});
  /// The child gets the reach and the stop-after of `parent`, and a limit of 0 for each resource
  /// in its budget. kConflict if it exists, kInvalid if `parent` has no budget, and kNoCapacity if
  /// that is full.
  Result<void> CreateChild(const NamespaceId& name, const NamespaceId& parent);
  /// Returns the namespace, and keeps it as it is until the enclosing transaction ends.
  Result<Namespace> Lock(const NamespaceId& name);
  Result<Namespace> Find(const NamespaceId& name) const;  ///< kNotFound; finds just deleted ones
  /// The namespaces `among` these names, without deleted ones.
  Result<std::vector<Namespace>> List(const NamespaceScope& among = NamespaceScope::All()) const;
  /// Also deletes its artifacts and its instances in error. kConflict while it has other instances,
  /// networks or children.
  Result<void> Delete(const NamespaceId& name);

  /// kNoCapacity if a limit leaves no room for `more`.
  Result<void> CheckHasRoom(const NamespaceId& name, const Limits& more);
  /// See RoomFor() in leftovers.h.
  Result<std::optional<std::int64_t>> RoomForAgentFiles(const NamespaceId& name,
                                                        std::int64_t needed);

  /// Adds the key, or replaces the one with the same name.
  Result<void> PutKey(const NamespaceId& name, const NamespaceKey& key, const Grantor& by = {});
  Result<void> DeleteKey(const NamespaceId& name, const std::string& key);  ///< kNotFound
  /// kNotFound if the namespace does not exist.
  Result<std::vector<NamespaceKey>> Keys(const NamespaceId& name) const;

  /// What it takes now, by resource.
  Result<Limits> Use(const NamespaceId& name) const;
  /// Replaces all limits. What exceeds a new limit stays. kNotFound; kNoCapacity past a budget.
  Result<void> SetLimits(const NamespaceId& name, const Limits& limits);
  /// See Quota. Returns the default of each resource for which it applies to this namespace.
  Result<Limits> DefaultQuota(const NamespaceId& name) const;
  Result<void> SetHasDefaultQuota(const NamespaceId& name, std::string_view resource,
                                  bool has_default);
  /// Its instances get the change at their next start.
  Result<void> SetNestedVirtualization(const NamespaceId& name, bool allowed);
  /// kNoCapacity if its children do not fit. kConflict for a child, and for an empty budget while
  /// it has children.
  Result<void> SetBudget(const NamespaceId& name, const Limits& budget);
  /// See budgets.h.
  Result<Limits> EffectiveBudget(const NamespaceId& name) const;
  Result<Limits> Assigned(const NamespaceId& name) const;
  /// For each namespace with a budget, its children.
  Result<std::map<NamespaceId, std::set<NamespaceId>>> Children() const;

  Result<Reach> ReachOf(const NamespaceId& name) const;
  /// Returns the tenants of older releases whose reach was never set, without their children.
  Result<std::vector<NamespaceId>> ListWithoutReach() const;
  /// Sets the list that new namespaces copy.
  Result<void> SetDefaultReach(const Reach& reach);
  /// Also sets that of its children. kConflict for a child.
  Result<void> SetReach(const NamespaceId& name, const Reach& reach);
  /// Likewise. A new value also sets the stop times of their instances; 0 removes them.
  Result<void> SetStopAfter(const NamespaceId& name, std::int64_t seconds);
  /// Ports that are public already stay so.
  Result<void> SetPublicPorts(const NamespaceId& name, const std::string& ports);

  /// Makes `name` trust `other`, or ends that. kNotFound if one of the two does not exist, or if
  /// there is no trust to end.
  Result<void> Trust(const NamespaceId& name, const NamespaceId& other, const Grantor& by = {});
  Result<void> EndTrust(const NamespaceId& name, const NamespaceId& other);
  /// For each namespace that others trust, these others.
  Result<std::map<NamespaceId, std::set<NamespaceId>>> TrustedBy() const;

  /// Removes namespaces that were deleted more than `age_s` seconds ago.
  Result<std::int64_t> Reap(double age_s);

 private:
  Result<void> Record(Session& session, const NamespaceId& name, Action action,
                      nlohmann::json extra = nlohmann::json::object());

  Database& database_;
  EventStore& events_;
};

}  // namespace sf::store
