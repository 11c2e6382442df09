// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "node/store/sql/database.h"

namespace sf::store {

/// The cluster setting with the BackupSchedule. It is empty after `sf-node backup --off`.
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

  std::int64_t LastGoodTime() const { return std::max(enabled_at, saved_at); }
};

std::string EncodeBackupSchedule(const BackupSchedule& schedule);
/// Returns nothing if `setting` is no schedule.
std::optional<BackupSchedule> DecodeBackupSchedule(const std::string& setting);

/// Whether the cluster is a week old, and has snapshots or uploads.
Result<bool> DeservesBackup(Database& database);

}  // namespace sf::store
