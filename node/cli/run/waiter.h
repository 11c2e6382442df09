// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <random>

#include "node/cli/client.h"
#include "node/types/error.h"

namespace sf::cli {

/// Paces the attempts of a job that waits for its turn, and tells the user what it waits for.
class Waiter {
 public:
  static constexpr std::chrono::seconds kForever = std::chrono::years(100);

  /// The pauses grow up to about `max_pause`.
  Waiter(std::chrono::seconds limit, Elapsed max_pause)
      : limit_(std::min(limit, kForever)), max_pause_(max_pause) {}

  /// Sleeps until the next attempt, and prints `refusal` if its shortage is new. Returns it as the
  /// error if the limit is reached. A signal ends the wait.
  Result<void> Pause(const Error& refusal);

  Elapsed waited() const { return std::chrono::steady_clock::now() - began_; }

 private:
  const Elapsed limit_, max_pause_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::optional<Shortage> announced_;
  std::minstd_rand random_{std::random_device{}()};
};

/// Tries a request for an instance as a dry run. Returns only a shortage, or kUnavailable.
Result<void> CheckResources(ApiClient& client, nlohmann::json request);

}  // namespace sf::cli
