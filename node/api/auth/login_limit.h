// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <string>

namespace sf::api {

/// Limits wrong logins: so many per minute from one source to one namespace, and ten times as many
/// from it to all. No limit depends on the namespace alone, so nobody can lock out users at other
/// addresses. All tries of a minute may come at once.
///
/// Thread: any.
class LoginLimit {
 public:
  using Clock = std::chrono::steady_clock;

  explicit LoginLimit(int failures_per_minute) : per_minute_(failures_per_minute) {}

  /// Takes one try; false if none is left. Call it before the key is checked, so that all
  /// simultaneous tries count.
  bool Take(const std::string& address, const std::string& name_space, Clock::time_point now);
  /// Returns a try that had no wrong key.
  void GiveBack(const std::string& address, const std::string& name_space);

 private:
  struct Bucket {
    double tries = 0;
    Clock::time_point filled;
  };
  using Key = std::pair<std::string, std::string>;  // source and namespace; empty: all

  Bucket& Find(const Key& key, double size, Clock::time_point now);
  void MakeRoom(Clock::time_point now);

  const double per_minute_;
  std::mutex mutex_;  // guards buckets_
  std::map<Key, Bucket> buckets_;
};

}  // namespace sf::api
