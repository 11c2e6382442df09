// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "node/model/instance.h"
#include "node/model/power_request.h"

namespace sf::reconcile {

/// A domain in libvirt.
struct ActualDomain {
  PowerState power = PowerState::kOff;
  /// Switched off by its guest or owner, and not because QEMU or the host failed.
  bool off_on_purpose = false;
  bool is_stalled = false;  ///< paused, because the disk of the host is full

  bool running() const { return power == PowerState::kOn || power == PowerState::kPaused; }
};

/// A shutdown or a reboot that the guest has yet to obey.
struct PendingRequest {
  PowerRequest request = PowerRequest::kShutDown;
  std::chrono::steady_clock::time_point next_press = {};
  std::chrono::steady_clock::time_point deadline = {};
  double stop_at = 0;  ///< The stop time that caused it. It is 0 if the owner asked.

  bool is_timed() const { return stop_at > 0; }
};

/// Everything besides its row that decides about the power of an instance.
struct PowerFacts {
  std::optional<ActualDomain> domain = {};
  bool row_is_stale = false;  ///< It is from the cache, because the database is unavailable.
  std::optional<PendingRequest> pending = {};
  bool awaits_reboot = false;  ///< libvirt will reset the machine when the guest powers off.
  std::chrono::steady_clock::time_point now = {};
  double database_time = 0;  ///< of the last heartbeat; 0 while nothing may be stopped on time
};

enum class PowerAction : std::uint8_t {
  kNone,
  // These make the domain and the row agree.
  kStart,     ///< Its host or its QEMU has failed.
  kPowerOff,  ///< It runs, although the row wants it off.
  kResume,    ///< Reports that it is stalled, and resumes it if the disk has space again.
  /// Records the domain's state, and whether it is off on purpose. libvirtd forgets that reason
  /// when it restarts, and the instance would be started again.
  kRecord,
  // These are the steps of a pending request.
  kBeginTimedStop,
  kPressButton,
  kWait,        ///< The guest is paused, so it cannot obey.
  kFinishStop,  ///< Records that it should be off, whether or not the guest has obeyed.
  kGiveUp,      ///< The guest has ignored its owner until the deadline.
  kForget,      ///< The guest has obeyed, or the request no longer applies.
};

constexpr bool IsStepOfRequest(PowerAction action) {
  return action >= PowerAction::kBeginTimedStop;
}

/// Decides what the node does next about the power of an instance. It is pure.
PowerAction NextPowerAction(const Instance& row, const PowerFacts& facts);

/// Whether the stop time that caused `pending` still holds. The owner's requests then neither
/// replace nor end it.
bool IsCurrentTimedStop(const std::optional<PendingRequest>& pending, const Instance& row);

}  // namespace sf::reconcile
