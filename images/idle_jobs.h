// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <stop_token>
#include <thread>

namespace sf::images {

/// Runs background jobs one after the other, when the processors are idle. Jobs that have not begun
/// when this object is destroyed are dropped.
///
/// Thread: any.
class IdleJobs {
 public:
  using Job = std::function<void(const std::stop_token&)>;
  void Add(Job job);

 private:
  void Run(const std::stop_token& stop);

  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<Job> jobs_;
  std::jthread thread_;  // It starts with the first job.
};

}  // namespace sf::images
