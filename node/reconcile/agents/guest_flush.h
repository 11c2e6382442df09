// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/base/result.h"

namespace sf::reconcile {

/// See Agents::Flush().
using FlushGuest = std::function<Result<void>(const InstanceId&)>;

/// Asks the agent of one guest to write its caches to the disks. It is no operation, so it does not
/// wait behind the owner's commands, and works after the row of the instance has ended.
///
/// Pure. All packets come from guests and are not trusted.
class GuestFlush {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Done = std::function<void(const Result<void>&)>;

  static constexpr std::chrono::seconds kTimeout{20};

  /// Calls `done` once, at the latest at the first Tick() after kTimeout. Each call sends a new
  /// request, because an earlier one may miss the last writes. Only a guest that `is_ending` is
  /// flushed just once: it is paused afterwards, and all later callers get the same result.
  void Begin(Done done, bool is_ending, Time now);
  /// Returns the packet to send, once.
  std::optional<nlohmann::json> TakeRequest();
  void Hear(const nlohmann::json& packet);
  void Tick(Time now);
  /// Gives `result` to all that wait.
  void End(const Result<void>& result);

 private:
  std::vector<Done> waiting_;
  std::string unique_;
  Time deadline_;
  bool is_sent_ = false;
  bool is_last_ = false;
  Result<void> result_;
};

}  // namespace sf::reconcile
