// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <span>
#include <string>

#include "node/base/metrics.h"

namespace sf::api {

/// A kind of problem. Each is an alert of templates/monitoring/alerts.yml, and a test keeps the two
/// lists equal.
struct Condition {
  std::string_view name;  ///< of the alert, without "ShakenFist"
  std::string_view remedy;
};
std::span<const Condition> Conditions();

/// Finds the problems of this node in its metrics. It asks neither the database nor libvirt.
///
/// Thread: any.
class Health {
 public:
  using Clock = std::chrono::steady_clock;
  explicit Health(const Metrics& metrics) : metrics_(metrics) {}

  /// Call a few times a minute: some problems show only in how a metric changes.
  void Sample(Clock::time_point now = Clock::now());
  /// `problems`, from names of conditions to texts, and `figures`. It names no object of a user.
  nlohmann::json Report(Clock::time_point now = Clock::now()) const;

 private:
  using Figures = std::map<std::string, double>;
  Figures Read() const;
  /// The newest sample that has this age; null if there is none. Needs mutex_.
  const Figures* Before(Clock::time_point now, std::chrono::seconds age) const;

  const Metrics& metrics_;
  mutable std::mutex mutex_;
  std::deque<std::pair<Clock::time_point, Figures>> samples_;  ///< the newest first
};

}  // namespace sf::api
