// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace sf::store {

/// The cluster setting with the BackupSchedule. It is kDeclined after `sf-node backup --off`.
inline constexpr const char* kBackupSchedule = "backup_schedule";

/// What `sf-node backup --daily` has asked for. It is in the database, so that the other nodes miss
/// the backups of a node that is gone.
struct BackupSchedule {
  std::string node;
  std::string directory;
  std::int64_t keep_days = 0;
  /// In seconds since 1970. A schedule that replaces another inherits its LastGoodTime().
  std::int64_t enabled_at = 0;
  std::int64_t saved_at = 0;  ///< the time of its last complete backup; 0 before the first
  bool has_damage = false;    ///< The directory has damage that the last run could not repair.
  bool is_nearly_full = false;
  /// The time of the last backup that was copied off-site, or before that, when the script was
  /// found. It is 0 if no copy is expected.
  std::int64_t offsite_at = 0;
  bool offsite_failed = false;

  std::int64_t LastGoodTime() const { return saved_at != 0 ? saved_at : enabled_at; }
};

std::string EncodeBackupSchedule(const BackupSchedule& schedule);
/// Returns nothing if `setting` is no schedule.
std::optional<BackupSchedule> DecodeBackupSchedule(const std::string& setting);

}  // namespace sf::store
