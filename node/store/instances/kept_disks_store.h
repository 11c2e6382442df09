// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/model/instance.h"
#include "node/model/kept_disks.h"
#include "node/model/scope.h"
#include "node/model/trusted_time.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Unset fields match all.
struct KeptDisksFilter {
  std::optional<InstanceId> uuid = {};
  std::optional<NamespaceId> name_space = {};
  std::optional<NodeId> node = {};
  ScopeOf<InstanceId> lineages = ScopeOf<InstanceId>::All();
};

/// Records which disks the nodes keep after a deletion or a replacement. A node erases them only
/// after their row is withdrawn, and a restore locks that row. So a restore either gets the disks,
/// or is refused before anything ends.
///
/// The row stays until the restored instance is built. If that ends earlier, the disks are still
/// kept under their name.
///
/// Thread: HTTP or worker (blocks).
class KeptDisksStore {
 public:
  KeptDisksStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// Returns the disks that a restore can get, oldest first. It omits those that one is taking.
  Result<std::vector<KeptDisks>> List(const KeptDisksFilter& filter) const;
  /// Returns the instance that had the disks, with the interfaces that it had in the end.
  Result<Instance> FindInstance(const InstanceId& id) const;
  /// Within Store::Together(), holds the disks that `wanted` starts with. kConflict if they are
  /// gone. A restore gets kNotReady while a clone is copying them.
  Result<void> Lock(const Instance& wanted);

  /// Returns for how many seconds the node of `instance` would keep its disks.
  Result<std::int64_t> SecondsFor(const Instance& instance) const;
  /// Keeps the disks of `old`, which has just been replaced, and may withdraw others to stay within
  /// kMaxKeptDiskSets. Returns false if these disks are the ones that have to go.
  Result<bool> KeepReplaced(const Instance& old, std::int64_t seconds);
  /// Keeps the disks of `old` for its successor, which takes them on the same node. No limit
  /// applies.
  Result<void> KeepForSuccessor(const Instance& old, std::int64_t seconds);
  /// Records in the row of `successor` until when it can be undone.
  Result<void> PassOn(const Instance& successor);

  /// Removes the row, and gives the owner the reason in an event. Returns false, and changes
  /// nothing, while an instance is getting the disks.
  Result<bool> Withdraw(const InstanceId& id, const std::string& reason);
  /// Does the same at the owner's wish, so that the disks never go to lost-found.
  Result<bool> Erase(const InstanceId& id);
  Result<void> EraseAll(const NamespaceId& name_space);
  /// Marks the disks of the instances that the lab file `name` has owned, also those from before it
  /// adopted them.
  Result<void> RecordLabDeletion(const NamespaceId& name_space, const std::string& name);
  Result<void> WithdrawExpired(TrustedTime now);

  // These serve the node that has the disks.

  /// Returns until when `node` keeps each set of disks.
  Result<std::map<InstanceId, double>> DeadlinesOn(const NodeId& node) const;
  /// Returns the row that names the disks in the directory of the ended instance `id`. That is its
  /// own, or the one from which it was being restored.
  Result<std::optional<InstanceId>> RowForDisksOf(const InstanceId& id) const;
  /// Returns the instances whose restore from `id` has begun, but not finished.
  Result<std::vector<InstanceId>> HeirsOf(const InstanceId& id) const;
  /// Returns whether the disks have a row, or an instance has them or is getting them.
  Result<bool> AreWanted(const InstanceId& id) const;
  /// Keeps the disks that release 0.7.0 has set aside after a deadline, if their instance is
  /// still known.
  Result<void> AdoptExpired(const InstanceId& id, std::int64_t seconds);

 private:
  Database& database_;
  EventStore& events_;
};

/// The name of kept disks begins with one of these words, or with kAfterMove.
inline constexpr std::string_view kAfterDeletion = "deleted";
inline constexpr std::string_view kAfterReplacement = "replaced";

inline constexpr const char* kErasedByOwner = "their owner has erased them";

/// SQL that is true if the instance `h` is a restore from kept disks, and not a clone.
inline constexpr std::string_view kIsHeir =
    "(h.disks_from <> '' AND JSON_EXTRACT(h.spec, '$.guest_id') IS NOT NULL)";

/// Keeps the disks of `instance`, as it was before its deletion began, unless it is meant to be
/// thrown away. Returns their name if they are kept.
Result<std::optional<std::string>> KeepDeleted(Session& session, EventStore& events,
                                               const Instance& instance);

/// Lets the owner of the `failed` successor return to its predecessor for a week. Returns false if
/// that is no longer known.
Result<bool> KeepAfterFailure(Session& session, const Instance& failed);

/// Removes the row of the disks that the restored instance `heir` now owns.
Result<void> NoteDisksTaken(Session& session, const Instance& heir);

/// The disks that a move has left become a spare copy only now that its `successor` is built. Until
/// then, they count as the only ones.
Result<void> NoteMoveCompleted(Session& session, EventStore& events, const Instance& successor);

/// Withdraws the disks of a node, a namespace or an instance that is being deleted. A whole
/// namespace asks for their erasure, so they get tombstones.
Result<void> WithdrawKeptDisks(Session& session, EventStore& events, const KeptDisksFilter& filter,
                               const std::string& reason);

/// Whether the node of the replaced instance `old` has missed its heartbeats. The owner cannot undo
/// the replacement meanwhile, so the old disks get no tombstone, and end in lost-found.
Result<bool> IsOnSilentNode(Session& session, const InstanceId& old);

}  // namespace sf::store
