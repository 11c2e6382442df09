// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// A time such as 02:30+01:00. Its offset is fixed, so it does not follow daylight saving time.
struct TimeOfDay {
  std::chrono::minutes since_midnight{};
  std::chrono::minutes utc_offset{};

  /// Returns the last moment with this time of day that is not after `time`. Both are seconds since
  /// the epoch.
  double LastUpTo(double time) const;
  bool operator==(const TimeOfDay&) const = default;
};

/// Reads HH:MM, followed by +HH:MM, -HH:MM or Z. The message of an error follows a field's name.
Result<void> FromText(std::string_view text, TimeOfDay& time);
std::string ToString(const TimeOfDay& time);

}  // namespace sf
