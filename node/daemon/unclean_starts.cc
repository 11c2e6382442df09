// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/unclean_starts.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <sstream>

#include "node/base/file.h"
#include "node/base/log.h"

namespace sf {
namespace {

/// A time may be in the future if the clock was set back.
bool IsWithinDay(std::time_t then, std::time_t now) {
  return std::chrono::abs(std::chrono::seconds(now - then)) < std::chrono::days(1);
}

}  // namespace

Result<void> UncleanStarts::NoteStart(std::time_t now) {
  std::vector<std::time_t> times;
  if (const auto text = ReadWhole(path_)) {
    log::Warn("sf-node was not stopped cleanly: it crashed, or the machine lost power");
    std::istringstream lines(*text);
    for (std::time_t time = 0; lines >> time;) {
      if (time > 0 && IsWithinDay(time, now)) times.push_back(time);
    }
    times.push_back(now);
  }
  times_.Write(times);
  return WriteWhole(path_, fmt::format("{}\n", fmt::join(times, "\n")), Readable::kByOwner,
                    Durability::kLasting);
}

Result<void> UncleanStarts::NoteCleanStop() const { return RemoveAll(path_); }

std::size_t UncleanStarts::CountWithinDay(std::time_t now) const {
  const auto times = times_.Read();
  return static_cast<std::size_t>(
      std::ranges::count_if(*times, [now](std::time_t time) { return IsWithinDay(time, now); }));
}

}  // namespace sf
