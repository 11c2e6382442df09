// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/watchdog.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>

#include "node/base/pause.h"

namespace sf {
namespace {

/// Returns 0 if the kernel does not count them.
std::uint64_t BytesReadAndWritten() {
  std::string label;
  std::uint64_t read = 0, written = 0;
  std::ifstream("/proc/self/io") >> label >> read >> label >> written;
  return read + written;
}

}  // namespace

std::jthread ExitWhenStalled(std::chrono::seconds period) {
  return std::jthread([period](const std::stop_token& stop) {
    constexpr std::uint64_t kMinBytes = 1 << 20;
    for (auto before = BytesReadAndWritten(); before > 0 && Pause(period, stop);
         before = BytesReadAndWritten()) {
      if (BytesReadAndWritten() - before >= kMinBytes) continue;
      fmt::print(stderr, "sf-node: the backup made no progress for {} s: check its mount\n",
                 period.count());
      std::_Exit(EXIT_FAILURE);
    }
  });
}

}  // namespace sf
