// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <filesystem>
#include <optional>
#include <utility>

#include "net/guest_door.h"
#include "net/services_folder.h"
#include "node/base/result.h"

namespace sf::reconcile {

/// Sends the daemon's heartbeats to sf-services, and checks with each one that sf-services
/// responds. It counts heartbeats instead of time, so a daemon that was stopped itself blames
/// nobody.
///
/// Thread: loop, so that no busy worker delays it. Nothing blocks, because the directory is in
/// memory.
class ServicesHeartbeat {
 public:
  static constexpr int kPerSecond = 2;

  explicit ServicesHeartbeat(std::filesystem::path directory) : folder_(std::move(directory)) {}

  /// Fails if the heartbeat cannot be written, or if sf-services has not responded to the last one.
  /// Kills an sf-services that hangs, because its gateways would stay beside those of the next
  /// node.
  Result<void> Send(const net::Heartbeat& heartbeat);

  /// Whether sf-services ran at the last heartbeat.
  bool runs() const { return probe_.has_value(); }
  /// Whether the container should be replaced. Thread: any.
  bool IsOverdue() const { return missed_ > kMaxMissed; }
  void NoteNewContainer() { missed_ = 0; }  ///< Thread: any.

 private:
  static constexpr int kMaxMissed = 20 * kPerSecond;

  Result<void> Probe();

  net::ServicesFolder folder_;
  std::optional<net::ServicesProbe> probe_;
  std::atomic<int> missed_ = 0;
};

}  // namespace sf::reconcile
