// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/field.h"

namespace sf {

inline constexpr std::int64_t kMinSnapshotPeriodS = 3600;
inline constexpr std::int64_t kMaxSnapshotPeriodS = std::int64_t{366} * 24 * 3600;
inline constexpr std::int64_t kMaxScheduledSnapshots = 1000;
/// A name has 63 characters at most, and the time takes 16 of them.
inline constexpr std::size_t kMaxSeriesName = 47;

/// This value of `at` removes the time of day.
inline constexpr std::string_view kAnyTime = "any";

struct SnapshotScheduleRequest {
  static constexpr std::string_view kSchema = "SnapshotScheduleCreate";
  static constexpr std::string_view kExample = R"({"every": 86400, "keep": 7, "name": "nightly"})";

  std::int64_t every_s = 0;
  std::optional<std::int64_t> keep = {};
  std::optional<std::string> name = {};
  std::optional<std::string> at = {};
};

void ListApiFields(SnapshotScheduleRequest& request, auto field) {
  field("every", request.every_s,
        {.about = "The period in seconds, at least an hour; 0 ends the schedule",
         .required = true,
         .least = 0,
         .most = kMaxSnapshotPeriodS});
  field("keep", request.keep,
        {.about = "How many to keep; default: unchanged, or 7",
         .least = 1,
         .most = kMaxScheduledSnapshots});
  field(
      "name", request.name,
      {.about = "Each snapshot gets this name, followed by its time; default: unchanged, or auto"});
  field("at", request.at,
        {.about = "For a period of whole days: the time of day with its offset from UTC, such as "
                  "02:30+01:00, or any; default: unchanged, or any"});
}

struct SnapshotScheduleView {
  static constexpr std::string_view kSchema = "SnapshotSchedule";
  static constexpr std::string_view kExample =
      R"({"name": "nightly", "every": 86400, "keep": 7, "last_at": 1700000000.5,
          "next_at": 1700086400.5})";

  std::string name = {};
  std::int64_t every_s = 0;
  std::int64_t keep = 0;
  std::optional<std::string> at = {};
  std::optional<double> last_at = {};
  double next_at = 0;
  std::optional<std::string> error = {};
};

void ListApiFields(SnapshotScheduleView& view, auto field) {
  field("name", view.name, {});
  field("every", view.every_s, {.about = "The period in seconds"});
  field("keep", view.keep, {});
  field("at", view.at, {.about = "The time of day, such as 02:30+01:00; null: any"});
  field("last_at", view.last_at,
        {.about = "When the last complete one was taken, in seconds since the epoch"});
  field("next_at", view.next_at, {.about = "When the next one is or was due, or will be retried"});
  field("error", view.error, {.about = "Why the last attempt has failed"});
}

}  // namespace sf
