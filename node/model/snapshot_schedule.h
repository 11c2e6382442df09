// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace sf {

/// The schedule of an instance's snapshots. Times are seconds since the epoch, by the database's
/// clock.
struct SnapshotSchedule {
  std::string name = "auto";
  std::int64_t every_s = 0;
  std::int64_t keep = 7;
  /// It is part of a whole request, as from a lab file, so a later one without it ends it.
  bool is_requested = false;

  double due_at = 0;    ///< 0: it has not begun
  double last_at = 0;   ///< when the last complete one was taken; 0: there is none
  double retry_at = 0;  ///< 0 unless the last attempt has failed
  std::int64_t failures = 0;
  std::string error = {};

  double NextAt() const;
  /// Whether it is a whole period behind.
  bool IsLate(double now) const;
  /// Whether it was planned by a clock that was ahead of this one.
  bool IsAheadOf(double now) const;

  /// Makes the next one due at `time`, but not in the past or more than a period from `now`.
  void DueAt(double time, double now);
  /// Skips all that are due, and keeps the time of day.
  void Advance(double now);
  void NoteFailure(std::string why, double now);
  void ForgetFailures();
};

}  // namespace sf
