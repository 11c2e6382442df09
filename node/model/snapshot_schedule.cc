// SPDX-License-Identifier: Apache-2.0
#include "node/model/snapshot_schedule.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace sf {
namespace {

constexpr double kFirstRetryS = 60;
constexpr double kLongestRetryS = 6 * 3600;
/// Rows may be read with a time that is a little older than their last change.
constexpr double kClockSlackS = 60;

}  // namespace

std::optional<std::string> SnapshotSchedule::TextOfAt() const {
  return at ? std::optional(ToString(*at)) : std::nullopt;
}

double SnapshotSchedule::NextAt() const { return std::max(due_at, retry_at); }

bool SnapshotSchedule::IsLate(double now) const {
  return now > due_at + static_cast<double>(every_s);
}

bool SnapshotSchedule::IsAheadOf(double now) const {
  return NextAt() > now + static_cast<double>(every_s) + kClockSlackS;
}

void SnapshotSchedule::DueAt(double time, double now) {
  const double latest = std::min(time, now + static_cast<double>(every_s));
  due_at = std::max(now, at ? at->LastUpTo(latest) : latest);
  ForgetFailures();
}

void SnapshotSchedule::Advance(double now) {
  const auto period = static_cast<double>(every_s);
  const double last = at ? at->LastUpTo(due_at) : due_at;
  const double missed = std::max(0.0, std::floor((now - last) / period) + 1);
  DueAt(last + missed * period, now);
}

void SnapshotSchedule::NoteSnapshot(double taken_at, std::int64_t earlier, bool may_grow,
                                    double now) {
  // One of the earlier ones may only be waiting for the replica of another.
  const std::int64_t size = trims_to > 0 ? std::min(earlier, trims_to) : earlier;
  trims_to = may_grow ? keep : std::min(keep, size);
  last_at = taken_at;
  Advance(now);
}

void SnapshotSchedule::NoteFailure(std::string why, bool is_series_empty, double now) {
  const double pause = kFirstRetryS * std::exp2(static_cast<double>(failures++));
  retry_at = now + std::min({pause, kLongestRetryS, static_cast<double>(every_s)});
  error = std::move(why);
  has_no_snapshot = is_series_empty;
}

void SnapshotSchedule::ForgetFailures() {
  retry_at = 0;
  failures = 0;
  error.clear();
  has_no_snapshot = false;
}

}  // namespace sf
