// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <utility>

#include "node/base/metrics.h"
#include "node/health/judge_node.h"
#include "node/types/status.h"

namespace sf::health {

/// Samples this node's values, and reports its problems and notices.
///
/// Thread: any.
class Monitor {
 public:
  using Clock = std::chrono::steady_clock;

  /// `read` must wait neither for the database nor for libvirt.
  explicit Monitor(std::function<Values()> read) : read_(std::move(read)) {}

  /// Call a few times a minute: some problems show only in how a value changes. Returns
  /// the findings of the new sample.
  Findings TakeSample(Clock::time_point now = Clock::now());
  /// The report names no object of a user.
  HealthView Report(Clock::time_point now = Clock::now()) const;
  /// This report also has the notices, and the details of the findings.
  HealthView FullReport(Clock::time_point now = Clock::now()) const;
  /// Publishes which conditions hold, so that the alerts agree with the status.
  void AddMetrics(Metrics& metrics);

 private:
  Findings Judge(const Sample& now) const;
  bool Holds(const Condition* condition);

  const std::function<Values()> read_;
  mutable std::mutex mutex_;  // protects history_
  History history_;
  std::mutex scrape_mutex_;  // protects the two below
  Findings scraped_;
  Clock::time_point scraped_at_;
};

}  // namespace sf::health
