// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "compute/hypervisor.h"
#include "compute/power_control.h"
#include "node/base/worker_pool.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Stops the instances of this node whose stop time has come. At each heartbeat it asks their
/// guests to shut down, and after kShutdownTime it has them powered off. Every step reads the row
/// first, so a start ends all this, and so does an outage of the database.
///
/// Users cannot extend a stop time while the database or this node is down. So the first heartbeat
/// after that gives overdue instances kTimeAfterOutage.
///
/// Thread: the worker that writes the heartbeats.
class StopTimer {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds kShutdownTime = std::chrono::minutes(5);
  static constexpr std::chrono::seconds kTimeAfterOutage = std::chrono::minutes(15);

  struct Options {
    NodeId self;
    store::Store& store;
    store::CurrentPicture& rows;
    compute::Hypervisor& hypervisor;
    compute::PowerControl& power;
    WorkerPool& workers;
    /// Tells the watcher of a guest that its boot ends.
    std::function<void(const InstanceId&, BootState)> boot_ends;
  };

  explicit StopTimer(Options options) : options_(std::move(options)) {}

  /// A heartbeat that was sent at `sent` has been written, and `rows` were read after it.
  Result<void> OnHeartbeat(const store::FreshRows& rows, Clock::time_point sent);
  /// A heartbeat has failed.
  void OnOutage();

 private:
  struct Overdue {
    double stop_at = 0;
    std::optional<Clock::time_point> first_asked = {};
    bool has_job = false;  ///< A long job of the instance must not let these pile up.
  };

  void SubmitSteps(const std::map<InstanceId, double>& stop_times);
  // These run on the worker that has the instance's UUID as its key.
  void RunStep(const InstanceId& id);
  Result<void> TakeStep(const InstanceId& id, Overdue& overdue);
  Result<void> AddEvent(const InstanceId& id, const char* message);

  const Options options_;
  std::optional<Clock::time_point> last_heartbeat_;  ///< Unset after an outage, and at the start.
  std::mutex mutex_;                                 // protects overdue_
  std::map<InstanceId, Overdue> overdue_;
};

}  // namespace sf::reconcile
