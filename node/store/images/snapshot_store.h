// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/model/instance.h"
#include "node/model/snapshot.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// What the snapshots that were accepted before the end of an instance mean for its disks.
enum class SnapshotDebt : std::uint8_t {
  kNone,
  kUnderWay,  ///< The disks must stay where they are.
  kFailed,    ///< The disks have the only copy of what a snapshot was to keep.
};

/// Snapshots, from their request until they are versions of their artifacts or have failed.
///
/// Thread: HTTP or worker (blocks).
class SnapshotStore {
 public:
  SnapshotStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// Requests a snapshot of each of `devices`, all of the same moment. kConflict while other
  /// snapshots of the instance are in progress.
  Result<std::vector<Snapshot>> Request(const Instance& instance,
                                        const std::vector<std::string>& devices, bool thin = false);

  /// Requests `save`, which names a device and an image. Returns it with its blob. kConflict as
  /// above.
  Result<Snapshot> RequestSave(const Instance& instance, Snapshot save);
  /// Those that are unfinished or have failed, oldest first.
  Result<std::vector<Snapshot>> SavesOf(const InstanceId& instance) const;

  /// All snapshots of an instance, oldest first: the versions that still exist, and those that are
  /// unfinished or have failed. `with_named` adds such parts of named snapshots, and such saves.
  Result<std::vector<Snapshot>> List(const Instance& instance, bool with_named = false) const;

  /// Those in state initial or creating.
  Result<std::vector<Snapshot>> UnderWayOf(const InstanceId& instance) const;

  /// initial -> creating, for all of the instance. kConflict if none was initial.
  Result<void> Claim(const InstanceId& instance);
  Result<void> RecordProgress(const InstanceId& instance, std::int64_t bytes,
                              std::int64_t total_bytes);
  /// Call when the snapshot is a version. Adds `event`, which is about the instance.
  Result<void> Done(const Snapshot& snapshot, const NewEvent& event);
  /// -> error, for all of the instance that are in progress and not yet versions.
  Result<void> Fail(const InstanceId& instance, const std::string& message);

  /// The instance must have ended, so that no further snapshot is accepted.
  Result<SnapshotDebt> DebtOf(const InstanceId& instance) const;

  /// Removes failed snapshots older than `age_s` seconds. Puts unfinished ones in error if their
  /// node has no row any more, or if their instance ended more than an hour ago.
  Result<void> Reap(double age_s);

 private:
  Result<void> FailIn(Session& session, const Snapshot& snapshot, const std::string& message);

  Database& database_;
  EventStore& events_;
};

/// Begins a request for snapshots. kConflict while others of the instance are under way.
Result<void> LockForSnapshot(Session& session, const Instance& instance);
/// kNoCapacity if the namespace has no disk quota left for a snapshot of unknown size.
Result<void> CheckHasQuotaLeft(Session& session, const NamespaceId& name);
/// Makes `snapshot` a task of `node`.
Result<void> InsertSnapshot(Session& session, const Snapshot& snapshot, const NodeId& node);

}  // namespace sf::store
