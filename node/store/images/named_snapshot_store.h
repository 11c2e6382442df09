// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/model/scope.h"
#include "node/model/snapshot.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Unset fields match all.
struct NamedSnapshotFilter {
  std::optional<NamespaceId> name_space = {};
  ScopeOf<InstanceId> lineages = ScopeOf<InstanceId>::All();
  std::optional<ArtifactId> artifact = {};
};

/// Named snapshots. While one is under way, each of its parts is also a row of SnapshotStore, which
/// has the progress and the failures.
///
/// Thread: HTTP or worker (blocks).
class NamedSnapshotStore {
 public:
  /// `copies` is the option BLOB_COPIES.
  NamedSnapshotStore(Database& database, EventStore& events, std::size_t copies)
      : database_(database), events_(events), copies_(copies) {}

  /// Also deletes the failed snapshots of the instance. `origin` describes it in the list of
  /// images. kConflict if the name is taken, or if another snapshot is under way. With a
  /// `series`, it is the one that the instance's schedule asks for.
  Result<void> Request(const Instance& instance, const std::string& name,
                       const std::vector<std::string>& devices, const std::string& origin,
                       Series series = Series::kNone);

  /// Returns those of `instance` and of all instances before and after it, the oldest first.
  Result<std::vector<NamedSnapshot>> List(const Instance& instance) const;
  Result<std::vector<NamedSnapshot>> Select(const NamedSnapshotFilter& filter) const;
  /// Returns the lineages whose snapshots may be of an instance with the name or UUID `ref`.
  Result<std::vector<InstanceId>> LineagesOf(const std::optional<NamespaceId>& owner,
                                             const std::string& ref) const;
  Result<ReplicaGoal> ReadGoal() const;

  /// Within Store::Together(), keeps others from deleting it. kNotFound if they have done so.
  Result<void> Lock(const NamedSnapshot& snapshot);

  /// Records how much of `part` a node has fetched. Ignores other blobs.
  Result<void> RecordTransfer(const BlobId& part, std::int64_t bytes, std::int64_t total_bytes);

  /// Call when `blob` has got another replica, which may let its snapshot displace an older one.
  Result<void> NoteReplica(const BlobId& blob);

  /// kNoCapacity if the quota has no room for the `bytes` of the snapshot that is under way, or for
  /// one that continues a series, if twice the quota has none.
  Result<void> CheckFits(const Instance& instance, std::int64_t bytes) const;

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
  const std::size_t copies_;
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

}  // namespace sf::store
