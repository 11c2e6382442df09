// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "node/base/result.h"
#include "node/base/uuid.h"
#include "node/cli/api_client.h"

namespace sf::cli {

/// The right of one run of `sf apply` to change the namespace. It ends with this object. If the
/// process is killed, it ends after kApplyLockTime, so that its last call can finish first.
class LabLock {
 public:
  explicit LabLock(ApiClient& client) : client_(client) {}
  ~LabLock() { Release(); }
  LabLock(const LabLock&) = delete;
  LabLock& operator=(const LabLock&) = delete;

  /// Waits while another run has it.
  Result<void> Take();
  /// Call it before each change. Reason::kLocked if another run has had the lock since Take(),
  /// which is possible after a long pause.
  Result<void> Keep();
  void Release();

 private:
  /// The system's clock also counts the time for which a laptop sleeps.
  using Clock = std::chrono::system_clock;

  Result<void> Ask(std::string_view method);

  ApiClient& client_;
  const std::string holder_ = MakeUuid();
  bool is_held_ = false;
  Clock::time_point asked_;  ///< when the last successful call began
};

}  // namespace sf::cli
