// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/types/time_of_day.h"

namespace sf {

/// The schedule of an instance's snapshots. Times are seconds since the epoch, by the database's
/// clock.
struct SnapshotSchedule {
  std::string name = "auto";
  std::int64_t every_s = 0;
  std::int64_t keep = 7;
  std::optional<TimeOfDay> at = {};  ///< Only a period of whole days has it.
  /// It is part of a whole request, as from a lab file, so a later one without it ends it.
  bool is_requested = false;

  double due_at = 0;    ///< 0: it has not begun
  double last_at = 0;   ///< when the last complete one was taken; 0: there is none
  double retry_at = 0;  ///< 0 unless the last attempt has failed
  std::int64_t failures = 0;
  std::string error = {};
  bool has_no_snapshot = false;  ///< The series was empty when the last attempt failed.
  /// How many stay once the last one has its replicas. That is `keep`, or fewer over the quota. It
  /// is 0 if the settings have changed since.
  std::int64_t trims_to = 0;

  std::optional<std::string> TextOfAt() const;
  double NextAt() const;
  /// Whether it is a whole period behind.
  bool IsLate(double now) const;
  /// Whether its failures are more than a retry should quietly fix.
  bool IsFailing() const { return failures >= (has_no_snapshot ? 1 : 2); }
  /// Whether it was planned by a clock that was ahead of this one.
  bool IsAheadOf(double now) const;

  /// Makes the next one due at `time`, but not in the past or more than a period from `now`. With
  /// `at`, it is due at the last such time of day before.
  void DueAt(double time, double now);
  /// Skips all that are due, and keeps the time of day.
  void Advance(double now);
  /// A snapshot has joined `earlier` ones in the series. `may_grow`: the quota has room for it.
  void NoteSnapshot(double taken_at, std::int64_t earlier, bool may_grow, double now);
  void NoteFailure(std::string why, bool is_series_empty, double now);
  void ForgetFailures();
};

}  // namespace sf
