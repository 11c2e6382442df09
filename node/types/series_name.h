// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/chrono.h>

#include <ctime>
#include <string>

namespace sf {

/// Returns a name for a snapshot, such as 20270103-041500, in UTC.
inline std::string NameOfTime(std::time_t time) {
  return fmt::format("{:%Y%m%d-%H%M%S}", fmt::gmtime(time));
}

/// Returns a name such as nightly-20270103-041500.
inline std::string NameInSeries(const std::string& series, std::time_t time) {
  return series + "-" + NameOfTime(time);
}

}  // namespace sf
