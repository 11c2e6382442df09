// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/moment.h"

#include <algorithm>
#include <string>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::cli {
namespace {

/// Reads the beginning of `text` into `parts`, and removes it. Changes nothing if it does not fit.
bool TakeParts(std::string& text, const char* format, std::tm& parts) {
  std::tm read = parts;
  const char* const end = ::strptime(text.c_str(), format, &read);
  if (end == nullptr) return false;
  text = end;
  parts = read;
  return true;
}

/// strptime() takes any day up to the 31st.
bool IsInCalendar(std::tm date) {
  const int day = date.tm_mday;
  ::timegm(&date);
  return date.tm_mday == day;
}

/// Returns the seconds by which `zone` is ahead of UTC: "z", "utc", "+01", "+0100" or "+01:00".
std::optional<int> OffsetOf(std::string zone) {
  if (zone == "z" || zone == "utc" || zone == "gmt") return 0;
  std::erase(zone, ':');
  if (zone.size() == 3) zone += "00";
  if (zone.size() != 5 || (zone[0] != '+' && zone[0] != '-')) return std::nullopt;
  const auto hours = ToNumber<int>(zone.substr(1, 2));
  const auto minutes = ToNumber<int>(zone.substr(3));
  if (!hours || !minutes) return std::nullopt;
  return (zone[0] == '-' ? -60 : 60) * (*hours * 60 + *minutes);
}

std::optional<Moment> InZone(std::tm parts, const std::string& zone) {
  if (const auto offset = OffsetOf(zone)) return Moment{::timegm(&parts) - *offset};
  // An hour repeats when summer time ends, and only the name tells which one is meant.
  for (const int is_summer : {-1, 0, 1}) {
    std::tm local = parts;
    local.tm_isdst = is_summer;
    const std::time_t seconds = std::mktime(&local);
    if (zone.empty() || (local.tm_hour == parts.tm_hour && zone == Lowered(local.tm_zone)))
      return Moment{seconds};
  }
  return std::nullopt;
}

/// Reads seconds since 1970, as --json prints them. Without "@", a small number is a duration.
std::optional<Moment> ReadEpoch(std::string_view text) {
  constexpr double kYear2001 = 1e9, kYear5138 = 1e11;
  const bool is_marked = text.starts_with('@');
  const auto seconds = ToNumber<double>(text.substr(is_marked ? 1 : 0));
  if (seconds && *seconds < kYear5138 && (is_marked ? *seconds >= 0 : *seconds > kYear2001))
    return Moment{static_cast<std::int64_t>(*seconds)};
  return std::nullopt;
}

}  // namespace

std::optional<Moment> ReadMoment(std::string_view text, std::time_t now) {
  std::string rest = Lowered(Trimmed(text));
  if (const auto epoch = ReadEpoch(rest)) return epoch;
  if (rest == "now") return Moment{now};
  if (std::min(rest.find_first_not_of("0123456789"), rest.size()) == kDigitsOfDate)
    rest.insert(6, "-").insert(4, "-");
  std::tm parts{};
  ::localtime_r(&now, &parts);
  parts.tm_hour = parts.tm_min = parts.tm_sec = 0;
  const bool is_yesterday = TakeParts(rest, "yesterday", parts);
  if (is_yesterday) --parts.tm_mday;
  const bool has_date =
      is_yesterday || TakeParts(rest, "today", parts) || TakeParts(rest, "%Y-%m-%d", parts);
  if (has_date && !is_yesterday && !IsInCalendar(parts)) return std::nullopt;
  const bool has_blank = rest.starts_with(' ');
  if (has_date) TakeParts(rest, "t", parts);
  const bool has_time = TakeParts(rest, " %H:%M", parts);
  const bool has_seconds = has_time && TakeParts(rest, ":%S", parts);
  if (!has_date && !has_time) return std::nullopt;
  if (has_seconds && (rest.starts_with('.') || rest.starts_with(',')))
    rest.erase(0, rest.find_first_not_of("0123456789", 1));

  const std::string zone(Trimmed(rest));
  auto moment = InZone(parts, zone);
  if (moment && zone.empty() && has_blank && has_seconds)
    moment->may_be_utc = moment->seconds != ::timegm(&parts);
  return moment;
}

}  // namespace sf::cli
