// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/model/snapshot.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Unset fields match all.
struct NamedSnapshotFilter {
  std::optional<NamespaceId> name_space = {};
  std::optional<InstanceId> lineage = {};
  std::optional<ArtifactId> artifact = {};
};

/// Named snapshots. While one is under way, each of its parts is also a row of SnapshotStore, which
/// has the progress and the failures.
///
/// Thread: HTTP or worker (blocks).
class NamedSnapshotStore {
 public:
  NamedSnapshotStore(Database& database, EventStore& events)
      : database_(database), events_(events) {}

  /// Also deletes the failed snapshots of the instance. `origin` describes it in the list of
  /// images. kConflict if the name is taken, or if another snapshot is under way. With a
  /// `series`, it is the one that the instance's schedule asks for.
  Result<void> Request(const Instance& instance, const std::string& name,
                       const std::vector<std::string>& devices, const std::string& origin,
                       Series series = Series::kNone);

  /// Returns those of `instance` and of all instances before and after it, the oldest first.
  Result<std::vector<NamedSnapshot>> List(const Instance& instance) const;
  Result<std::vector<NamedSnapshot>> Select(const NamedSnapshotFilter& filter) const;

  /// Within Store::Together(), keeps others from restoring any snapshot of the same instance.
  /// kNotFound if this one was deleted meanwhile.
  Result<void> LockLineage(const NamedSnapshot& snapshot);

  /// Call it when the instance of `snapshot` returns, because its ports may then change again.
  Result<void> ForgetLastWaysIn(const NamedSnapshot& snapshot);

  /// Records how much of `part` a node has fetched. Ignores other blobs.
  Result<void> RecordTransfer(const BlobId& part, std::int64_t bytes, std::int64_t total_bytes);

  /// kNoCapacity if the quota has no room for `bytes` more, once the snapshot that is under way has
  /// displaced older ones. It will add to `bases`.
  Result<void> CheckFits(const Instance& instance, std::int64_t bytes,
                         const std::vector<BlobId>& bases) const;

  /// Returns the bytes that no longer count against the quota.
  Result<std::int64_t> Delete(const NamedSnapshot& snapshot, const InstanceId& instance);

  /// Makes all `parts` versions of the artifact, in this order, or none. Their blobs must be
  /// stored. Adds `event`. It can be repeated, and keeps nothing if the snapshot was deleted. A
  /// scheduled one displaces older ones.
  Result<void> Publish(const Instance& instance, const ArtifactId& artifact,
                       const std::vector<BlobId>& parts, const NewEvent& event);

 private:
  Database& database_;
  EventStore& events_;
};

/// Returns the oldest first.
Result<std::vector<NamedSnapshot>> SelectNamedSnapshots(Session& session,
                                                        const NamedSnapshotFilter& filter);

/// Adds an event to `instance`, which says that the snapshot was deleted. `keep` is that of
/// the schedule that displaces it, if any.
Result<void> DeleteNamedSnapshot(Session& session, EventStore& events,
                                 const NamedSnapshot& snapshot, const InstanceId& instance,
                                 std::int64_t keep = 0);

/// Returns kConflict for a named snapshot, which must not lose a version.
Result<void> CheckIsNoNamedSnapshot(Session& session, const ArtifactId& artifact);

/// Call before `instance` is deleted. Its snapshots get its last ports and floating addresses, so
/// that a restore opens nothing that was closed since they were taken. They also get its last
/// schedule, and the last scheduled one leaves the series.
Result<void> NoteEndInSnapshots(Session& session, const InstanceId& instance);

}  // namespace sf::store
