// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>

// Galera holds up all writes for its slowest member, unless that member is desynced. A desynced
// replica still receives each change, and keeps its vote. Nodes prefer a synced one.
namespace sf {

/// Whether the changes would be much faster without this disk. Among equally slow disks, none is
/// to blame. `others` is the highest write latency of the other replicas.
bool HoldsUpOthers(std::chrono::nanoseconds latency, std::chrono::nanoseconds others);

/// Changes its verdict on a disk only when the latencies have contradicted it for some time.
class DiskSpeed {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kLasting{25};

  explicit DiskSpeed(Clock::time_point now) : confirmed_(now) {}

  void Note(Clock::duration latency, Clock::duration others, Clock::time_point now);
  bool is_slow() const { return is_slow_; }

 private:
  bool is_slow_ = false;
  Clock::time_point confirmed_;
};

/// Galera's queue has no limit of its own while a replica is desynced.
inline constexpr std::int64_t kMaxBacklog = 10000;

struct SlowDiskFacts {
  bool is_slow = false;
  bool is_synced = false;
  bool is_desynced = false;  ///< by these rules, and not as a donor or by an operator
  std::int64_t backlog = 0;  ///< changes that were received, but not applied
  int synced_others = 0;
  bool earlier_is_desynced = false;  ///< in the order of the hosts
};

enum class SlowDiskStep { kNone, kDesync, kResync, kStop };
SlowDiskStep ChooseSlowDiskStep(const SlowDiskFacts& facts);

}  // namespace sf
