// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>

#include "node/model/trusted_time.h"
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

/// Returns whether chrony or another client of a time server keeps this machine's clock right.
bool IsClockSynchronized();

/// Decides whether objects may be deleted for their age, by handing out a TrustedTime.
///
/// A node that finds a wrong clock pauses expiry on all nodes, because the node with that clock may
/// also run the database, and then sees no difference.
///
/// Thread: any, unless noted.
class ExpiryGuard {
 public:
  ExpiryGuard(store::Database& database, NodeId self,
              std::move_only_function<bool()> is_synchronized = IsClockSynchronized)
      : database_(database), self_(std::move(self)), is_synchronized_(std::move(is_synchronized)) {}

  /// For a command, which may run before any daemon has noticed a wrong clock. It blocks.
  static Result<std::optional<TrustedTime>> CheckOnce(store::Database& database,
                                                      const NodeId& self);

  /// Call before the first heartbeat. A jump while no node ran looks like a long outage, so both
  /// cause a pause, until a time server confirms the clock. Thread: worker (blocks).
  Result<void> Begin();

  /// Returns the time of `rows`, or nothing while expiry is paused. It also returns nothing for old
  /// rows, because their time differs. It does not block.
  std::optional<TrustedTime> TimeOf(const store::Picture& rows) const;

  /// Checks the clocks by fresh `rows`, and tells the other nodes of a pause. Thread: that of the
  /// heartbeat.
  Result<void> Watch(const store::Picture& rows);

 private:
  /// Call it only while this node's clock agrees with the database's.
  Result<void> Confirm(ClockReadings::Seconds uptime);

  store::Database& database_;
  const NodeId self_;
  std::move_only_function<bool()> is_synchronized_;
  /// The pause that was left before a long outage. It is set while a confirmed clock would end the
  /// pause for that outage.
  std::optional<std::chrono::seconds> pause_before_outage_;
  ClockReadings::Seconds next_confirmation_{};  ///< an uptime

  mutable std::mutex mutex_;           // guards all below
  std::optional<ClockReadings> last_;  ///< It is unset before Begin().
  std::chrono::seconds unrecorded_{};  ///< a pause that the database may not have yet
  /// Until this uptime, the rows may lack a pause that some node is about to record.
  ClockReadings::Seconds waits_until_{};
};

}  // namespace sf::reconcile
