// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "node/reconcile/instances/power_plan.h"

namespace sf::reconcile {

/// The shutdowns and reboots that the guests of this node have yet to obey, at most one each.
///
/// Each request of an owner is also a file, so it survives a restart of the daemon. A timed stop
/// needs none, because it follows from the row.
///
/// Thread: any. Only the worker with an instance's key changes its request.
class PendingRequests {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds kPressPeriod{10};
  static constexpr std::chrono::seconds kTimeout = std::chrono::minutes(5);

  /// Begins the requests in `directory` anew. It belongs below /run, which ends with the guests'
  /// QEMUs, and is writable when the disk is full.
  explicit PendingRequests(std::filesystem::path directory);

  /// An owner's request has had its first press. That of a stop time is due at once.
  void Begin(const InstanceId& id, PowerRequest request, double stop_at = 0);
  /// Schedules the next press. An owner's request also gets a later deadline, unless the guest had
  /// a chance to obey.
  void Reschedule(const InstanceId& id, bool was_pressed);
  void Forget(const InstanceId& id);

  std::optional<PendingRequest> Find(const InstanceId& id) const;
  std::vector<InstanceId> Due() const;

 private:
  const std::filesystem::path directory_;
  mutable std::mutex mutex_;  // guards requests_
  std::map<InstanceId, PendingRequest> requests_;
};

}  // namespace sf::reconcile
