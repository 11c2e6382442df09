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

double SnapshotSchedule::NextAt() const { return std::max(due_at, retry_at); }

bool SnapshotSchedule::IsLate(double now) const {
  return now > due_at + static_cast<double>(every_s);
}

bool SnapshotSchedule::IsAheadOf(double now) const {
  return NextAt() > now + static_cast<double>(every_s) + kClockSlackS;
}

void SnapshotSchedule::DueAt(double time, double now) {
  due_at = std::clamp(time, now, now + static_cast<double>(every_s));
  ForgetFailures();
}

void SnapshotSchedule::Advance(double now) {
  const auto period = static_cast<double>(every_s);
  const double missed = std::max(0.0, std::floor((now - due_at) / period) + 1);
  DueAt(due_at + missed * period, now);
}

void SnapshotSchedule::NoteFailure(std::string why, double now) {
  const double pause = kFirstRetryS * std::exp2(static_cast<double>(failures++));
  retry_at = now + std::min({pause, kLongestRetryS, static_cast<double>(every_s)});
  error = std::move(why);
}

void SnapshotSchedule::ForgetFailures() {
  retry_at = 0;
  failures = 0;
  error.clear();
}

}  // namespace sf
