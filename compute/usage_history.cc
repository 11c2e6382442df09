// SPDX-License-Identifier: Apache-2.0
#include "compute/usage_history.h"

#include <cmath>
#include <utility>

namespace sf::compute {
namespace {

/// Replaces figures that could not be read by those of the previous reading.
void FillIn(Usage& now, const Usage& before) {
  for (const auto figure : {&Usage::cpu_seconds, &Usage::memory_bytes, &Usage::read_bytes,
                            &Usage::written_bytes, &Usage::received_bytes, &Usage::sent_bytes}) {
    if (std::isnan(now.*figure)) now.*figure = before.*figure;
    if (std::isnan(now.*figure)) now.*figure = 0;
  }
  if (now.disks.empty()) now.disks = before.disks;
}

/// The growth of a counter per second. A restarted QEMU counts from 0 again.
float Rate(double before, double now, double seconds) {
  return static_cast<float>((now < before ? now : now - before) / seconds);
}

}  // namespace

void UsageHistory::Add(std::chrono::system_clock::time_point now, const Users& users) {
  const auto at = static_cast<std::uint32_t>(std::chrono::system_clock::to_time_t(now));
  const std::lock_guard lock(mutex_);
  const Users before = std::exchange(last_, users);
  // A rate needs two readings, and a clock that was not set back between them.
  const bool follows = last_at_ != 0 && at > last_at_;
  const double seconds = at - last_at_;
  last_at_ = at;
  for (auto& [user, usage] : last_) {
    const auto found = before.find(user);
    // A user that the reading before does not have was started after it.
    const Usage then = found == before.end() ? Usage{0, 0, 0, 0, 0, 0} : found->second;
    FillIn(usage, then);
    if (!follows) continue;
    samples_[user].push_back(
        {.at = at,
         .cpus = Rate(then.cpu_seconds, usage.cpu_seconds, seconds),
         .memory_bytes = static_cast<float>(usage.memory_bytes),
         .read_rate = Rate(then.read_bytes, usage.read_bytes, seconds),
         .written_rate = Rate(then.written_bytes, usage.written_bytes, seconds),
         .received_rate = Rate(then.received_bytes, usage.received_bytes, seconds),
         .sent_rate = Rate(then.sent_bytes, usage.sent_bytes, seconds),
         .guest_memory_bytes = static_cast<float>(usage.guest_memory_bytes)});
  }
  for (auto& [user, samples] : samples_) {
    std::erase_if(samples,
                  [at](const UsageSample& sample) { return sample.at + kKept.count() <= at; });
  }
  std::erase_if(samples_, [](const auto& entry) { return entry.second.empty(); });
}

std::vector<UsageSample> UsageHistory::Of(const std::string& user) const {
  const std::lock_guard lock(mutex_);
  const auto found = samples_.find(user);
  return found == samples_.end() ? std::vector<UsageSample>() : found->second;
}

UsageHistory::Users UsageHistory::latest() const {
  const std::lock_guard lock(mutex_);
  return last_;
}

}  // namespace sf::compute
