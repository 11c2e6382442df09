// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "node/base/result.h"

namespace sf::api {

/// Remembers which tokens were used, until they have expired.
///
/// Thread: any.
class UsedOnce {
 public:
  using Time = std::chrono::system_clock::time_point;

  UsedOnce(std::chrono::seconds lifetime, std::size_t most) : lifetime_(lifetime), most_(most) {}

  /// kUnauthorized if `token` was used before, or if too many others were.
  Result<void> Use(const std::string& token, Time now) {
    const std::lock_guard lock(mutex_);
    while (!in_order_.empty() && in_order_.front().first + lifetime_ < now) {
      used_.erase(in_order_.front().second);
      in_order_.pop_front();
    }
    if (used_.size() >= most_) {
      return Fail(Code::kUnauthorized, "too many requests within {} s", lifetime_.count());
    }
    if (!used_.insert(token).second) return Fail(Code::kUnauthorized, "already used");
    in_order_.emplace_back(now, token);
    return {};
  }

 private:
  const std::chrono::seconds lifetime_;
  const std::size_t most_;
  std::mutex mutex_;  // protects the two below
  std::set<std::string> used_;
  std::deque<std::pair<Time, std::string>> in_order_;  // the same, oldest first
};

}  // namespace sf::api
