// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/model/instance.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

// The series of a schedule: those named snapshots of a lineage that later ones displace.
namespace sf::store {

/// Call when `artifact` has become a complete snapshot of `instance`. If it is a scheduled one,
/// this deletes those that it displaces, and plans the next one.
Result<void> AdvanceSeries(Session& session, EventStore& events, const Instance& instance,
                           const ArtifactId& artifact);

/// Call when `instance` ends. Its last usable snapshot leaves the series. Otherwise, snapshots of
/// a successor's empty disks would displace all that have the data.
Result<void> KeepLastOfSeries(Session& session, const Instance& instance);

/// Call when the snapshot `artifact` has failed. If it is a scheduled one, this plans a retry.
Result<void> RetryIfScheduled(Session& session, const ArtifactId& artifact, const std::string& why);

}  // namespace sf::store
