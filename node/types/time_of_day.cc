// SPDX-License-Identifier: Apache-2.0
#include "node/types/time_of_day.h"

#include <cmath>
#include <optional>

#include "node/base/number.h"

namespace sf {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

/// Reads HH:MM or H:MM.
std::optional<minutes> ReadClock(std::string_view text) {
  const std::size_t colon = text.find(':');
  if ((colon != 1 && colon != 2) || text.size() != colon + 3) return std::nullopt;
  const auto hour = ToNumber<unsigned>(text.substr(0, colon));
  const auto minute = ToNumber<unsigned>(text.substr(colon + 1));
  if (!hour || !minute || *hour > 23 || *minute > 59) return std::nullopt;
  return hours(*hour) + minutes(*minute);
}

std::optional<minutes> ReadOffset(std::string_view text) {
  constexpr hours kMaxOffset{14};
  if (text == "Z") return minutes(0);
  if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
  const auto offset = ReadClock(text.substr(1));
  if (!offset || *offset > kMaxOffset) return std::nullopt;
  return text.starts_with('-') ? -*offset : *offset;
}

std::string ClockText(minutes time) {
  return fmt::format("{:02}:{:02}", time.count() / 60, time.count() % 60);
}

}  // namespace

double TimeOfDay::LastUpTo(double time) const {
  constexpr double kDayS = 86400;
  const double first = std::chrono::duration<double>(since_midnight - utc_offset).count();
  return first + std::floor((time - first) / kDayS) * kDayS;
}

Result<void> FromText(std::string_view text, TimeOfDay& time) {
  const std::string_view clock = text.substr(0, text.find_first_of("+-Z"));
  const auto since_midnight = ReadClock(clock);
  const auto utc_offset = ReadOffset(text.substr(clock.size()));
  if (!since_midnight || !utc_offset)
    return Fail(Code::kInvalid, "must be a time with its offset from UTC, such as 02:30+01:00");
  time = {*since_midnight, *utc_offset};
  return {};
}

std::string ToString(const TimeOfDay& time) {
  return ClockText(time.since_midnight) + (time.utc_offset < minutes(0) ? "-" : "+") +
         ClockText(std::chrono::abs(time.utc_offset));
}

}  // namespace sf
