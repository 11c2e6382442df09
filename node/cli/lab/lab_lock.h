// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"
#include "node/base/uuid.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal.h"
#include "node/types/apply_lock.h"

namespace sf::cli {

/// Gives one run of `sf apply` the right to change the namespace, until this object is destroyed.
/// If the process is killed, the lock expires after kApplyLockTime, so that its last call can
/// finish first.
class LabLock {
 public:
  explicit LabLock(ApiClient& client) : client_(client) {}
  ~LabLock() { Release(); }
  LabLock(const LabLock&) = delete;
  LabLock& operator=(const LabLock&) = delete;

  /// Waits while another run holds the lock.
  Result<void> Take();
  /// Renews the lock. Call it before each change. Returns Reason::kLocked if another run has held
  /// the lock since Take(), which is possible after a long pause. Fails after a signal, too.
  Result<void> Keep();
  void Release();

 private:
  /// The system's clock also counts the time for which a laptop sleeps.
  using Clock = std::chrono::system_clock;

  Result<void> AwaitTurn();
  Result<void> Ask(const endpoints::Endpoint<ApplyLockRequest, void>& endpoint);

  ApiClient& client_;
  const std::string holder_ = MakeUuid();
  /// It is set while the lock is held, so that a signal does not leave the lock behind.
  std::optional<HeldInterruption> held_;
  Clock::time_point asked_;  ///< The last successful call began at this time.
};

}  // namespace sf::cli
