// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/slow_disk.h"

#include "node/health/thresholds.h"

namespace sf {

bool HoldsUpOthers(std::chrono::nanoseconds latency, std::chrono::nanoseconds others) {
  constexpr int kTimesSlower = 3;
  return latency > health::thresholds::kMaxWriteLatency && latency > kTimesSlower * others;
}

void DiskSpeed::Note(Clock::duration latency, Clock::duration others, Clock::time_point now) {
  // The margin keeps a disk near the limit from coming and going.
  const bool seems_slow = HoldsUpOthers(is_slow_ ? latency * 3 / 2 : latency, others);
  if (seems_slow != is_slow_ && now - confirmed_ < kLasting) return;
  is_slow_ = seems_slow;
  confirmed_ = now;
}

SlowDiskStep ChooseSlowDiskStep(const SlowDiskFacts& facts) {
  constexpr std::int64_t kCaughtUp = 16;  // The queue of a busy replica is rarely empty.
  const bool is_spare = facts.synced_others >= 2;
  if (!facts.is_desynced) {
    if (!facts.is_slow || !is_spare) return SlowDiskStep::kNone;
    if (facts.is_synced) return SlowDiskStep::kDesync;
    // Galera desyncs no replica that is still catching up.
    return facts.backlog > kCaughtUp ? SlowDiskStep::kStop : SlowDiskStep::kNone;
  }
  if (facts.backlog > kMaxBacklog) return is_spare ? SlowDiskStep::kStop : SlowDiskStep::kResync;
  const bool has_recovered = !facts.is_slow && facts.backlog <= kCaughtUp;
  return has_recovered || facts.earlier_is_desynced ? SlowDiskStep::kResync : SlowDiskStep::kNone;
}

}  // namespace sf
