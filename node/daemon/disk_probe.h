// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <filesystem>

#include "node/base/result.h"

namespace sf {

/// Finds out whether a disk takes writes, and how long they take. An idle node would not notice.
class DiskProbe {
 public:
  using Clock = std::chrono::steady_clock;

  explicit DiskProbe(const std::filesystem::path& directory, const char* name = "disk_probe")
      : path_(directory / name) {}

  /// Writes a small file through to the disk, and removes it. Thread: one at a time.
  Result<void> Write();
  /// The duration of the last write, or of the running one if that is longer. Thread: any.
  Clock::duration latency() const;

 private:
  static constexpr Clock::time_point kNotRunning = Clock::time_point::max();

  const std::filesystem::path path_;
  std::atomic<Clock::time_point> started_ = kNotRunning;
  std::atomic<Clock::duration> last_ = Clock::duration::zero();
};

}  // namespace sf
