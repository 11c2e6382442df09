// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "compute/hypervisor.h"
#include "node/base/worker_pool.h"

namespace sf::compute {

enum class PowerRequest : std::uint8_t {
  kPowerOn,
  kPowerOff,
  kShutDown,  ///< asks the guest
  kReboot,    ///< asks the guest
  kReset,
  kPause,
  kUnpause,
};

/// Carries out power requests. A shutdown or a reboot is only a press of the power button, which a
/// booting guest misses. So it is repeated until the guest obeys, at most kMaxPresses times.
///
/// Any later request ends the repeats of a shutdown. Those of a reboot outlast a pause and a
/// power-on, because libvirt would otherwise turn the guest's next shutdown into a reboot.
/// A restart of the daemon ends all repeats.
///
/// Thread: the worker that has the instance's UUID as its key, unless noted.
class PowerControl {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds kRepeatPeriod{10};
  static constexpr int kMaxPresses = 30;

  struct Options {
    Hypervisor& hypervisor;
    WorkerPool& workers;
    /// Whether the guest has announced that it is shutting down.
    std::function<bool(const InstanceId&)> is_shutting_down;
    /// The guest has ignored all presses, and the request no longer holds.
    std::function<void(const InstanceId&, PowerRequest)> on_ignored;
    Clock::duration period = kRepeatPeriod;
  };

  explicit PowerControl(Options options) : options_(std::move(options)) {}

  /// Has the errors of Hypervisor. A request that fails ends no repeats.
  Result<void> Request(const InstanceId& id, PowerRequest request);
  /// Ends all repeats, and starts none. It is for a caller that decides anew about each press.
  Result<void> AskOnceToShutDown(const InstanceId& id);

  /// Returns the request that is being repeated. Thread: any.
  std::optional<PowerRequest> Pending(const InstanceId& id) const;
  bool HasPending() const;  ///< for any instance. Thread: any.
  /// Submits the repeats that are due. Call it every second. Thread: any.
  void Tick();

 private:
  struct Repeats {
    PowerRequest request;
    Clock::time_point due;  ///< max() while a job for the next press is waiting
    int presses;
  };

  Result<void> Send(const InstanceId& id, PowerRequest request);
  Result<void> Repeat(const InstanceId& id);
  Result<void> GiveUp(const InstanceId& id, PowerRequest request);

  std::optional<Repeats> Find(const InstanceId& id) const;
  void Schedule(const InstanceId& id, PowerRequest request, int presses);
  void Forget(const InstanceId& id);

  const Options options_;
  mutable std::mutex mutex_;  // protects pending_
  std::map<InstanceId, Repeats> pending_;
};

}  // namespace sf::compute
