// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <optional>
#include <string_view>

namespace sf::cli {

struct Moment {
  std::int64_t seconds = 0;  ///< They count from 1970.
  /// This is true if the text has the form in which sf prints UTC to a pipe, but was read as
  /// another moment, because it names no zone and the local zone is not UTC.
  bool may_be_utc = false;
};

inline constexpr std::size_t kDigitsOfDate = 8;  ///< as in 20270109

/// Reads a date, a time of today, or both, as in ISO 8601 and as sf and the page print them. It
/// also reads "now", "today", "yesterday" and seconds since 1970. A zone is Z, UTC, an offset such
/// as +01:00, or the short name of the local one. Without a zone, the time is local.
std::optional<Moment> ReadMoment(std::string_view text, std::time_t now);

}  // namespace sf::cli
