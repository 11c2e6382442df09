// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "node/model/snapshot.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

// The series of a schedule: those named snapshots of a lineage that later ones displace. `copies`
// is the option BLOB_COPIES.
namespace sf::store {

Result<ReplicaGoal> ReadReplicaGoal(Session& session, std::size_t copies);

/// Whether the series of `instance` has a usable snapshot. The quota then does not stop the next
/// one, because that can displace it.
Result<bool> HasSeries(Session& session, const Instance& instance);

/// Call when `artifact` has become a complete snapshot of `instance`. If it is a scheduled one,
/// this deletes those that it displaces, and plans the next one. Returns the error of
/// `check_quota`, unless the series can go on without growing.
Result<void> AdvanceSeries(Session& session, EventStore& events, const Instance& instance,
                           const ArtifactId& artifact, std::size_t copies,
                           const std::function<Result<void>()>& check_quota);

/// Deletes the snapshots that were only kept until a newer one had another replica of `blob`.
Result<void> TrimSeriesWith(Database& database, EventStore& events, const BlobId& blob,
                            std::size_t copies);

/// Call when `instance` ends. Its last usable snapshot leaves the series. Otherwise, snapshots of
/// a successor's empty disks would displace all that have the data. If only one node has that
/// snapshot, the last one with more replicas leaves, too.
Result<void> KeepLastOfSeries(Session& session, const Instance& instance);

/// Call when the snapshot `artifact` has failed. If it is a scheduled one, this plans a retry.
Result<void> RetryIfScheduled(Session& session, const ArtifactId& artifact, const std::string& why);

}  // namespace sf::store
