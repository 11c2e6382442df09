// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <mutex>
#include <optional>

#include "node/store/cache/current_picture.h"
#include "node/store/sql/database.h"

namespace sf::reconcile {

/// Readings of the clocks, taken at about the same moment.
struct ClockReadings {
  using Seconds = std::chrono::duration<double>;

  Seconds database;
  Seconds own;
  Seconds uptime;  ///< Nobody can set this clock.
};

/// Returns for how long nothing may be deleted for its age, or 0 if the clocks look right.
std::chrono::seconds PauseFor(const ClockReadings& before, const ClockReadings& now);

/// Decides whether objects may be deleted for their age. Everything that does so asks this class.
///
/// A node that finds a wrong clock pauses expiry on all nodes, because the node with that clock may
/// also run the database, and then sees no difference.
///
/// Thread: any, unless noted.
class ExpiryGuard {
 public:
  ExpiryGuard(store::Database& database, NodeId self)
      : database_(database), self_(std::move(self)) {}

  /// Call before the first heartbeat. A jump while no node ran looks like a long outage, so both
  /// cause a pause. Thread: worker (blocks).
  Result<void> Begin();

  /// It is also false for old rows, because their time differs. It does not block.
  bool Allows(const store::Picture& rows) const;

  /// Checks the clocks, and tells the other nodes of a pause. Thread: that of the heartbeat.
  Result<void> Watch(const store::FreshRows& rows);

 private:
  store::Database& database_;
  const NodeId self_;
  mutable std::mutex mutex_;           // guards all below
  std::optional<ClockReadings> last_;  ///< It is unset before Begin().
  std::chrono::seconds unrecorded_{};  ///< a pause that the database may not have yet
  /// Until this uptime, the rows may lack a pause that some node is about to record.
  ClockReadings::Seconds waits_until_{};
};

}  // namespace sf::reconcile
