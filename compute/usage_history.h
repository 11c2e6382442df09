// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "compute/usage.h"

namespace sf::compute {

/// The average usage between two readings. `memory_bytes` is the usage at the end.
struct UsageSample {
  std::uint32_t at = 0;  ///< seconds since the epoch
  float cpus = 0;        ///< how many processors were busy
  float memory_bytes = 0;
  float read_rate = 0;  ///< bytes a second, like the rest
  float written_rate = 0;
  float received_rate = 0;
  float sent_rate = 0;
  float guest_memory_bytes = 0;  ///< NaN if the guest has not reported it
};

/// Keeps the usage of this host and of each of its instances for an hour, in memory only: it is
/// empty after a start of the node.
///
/// Thread: any.
class UsageHistory {
 public:
  /// Between readings.
  static constexpr std::chrono::seconds kPeriod{20};
  static constexpr std::chrono::seconds kKept = std::chrono::hours(1);
  /// The user that stands for the host. All others are UUIDs of instances.
  static constexpr const char* kHost = "host";

  using Users = std::map<std::string, Usage>;

  /// Adds a reading of all users. A user that is missing counts as off.
  void Add(std::chrono::system_clock::time_point now, const Users& users);

  /// The samples of one of them, the oldest first.
  std::vector<UsageSample> Of(const std::string& user) const;
  /// The last reading.
  Users latest() const;

 private:
  mutable std::mutex mutex_;  // protects all below
  std::uint32_t last_at_ = 0;
  Users last_;
  std::map<std::string, std::vector<UsageSample>> samples_;
};

}  // namespace sf::compute
