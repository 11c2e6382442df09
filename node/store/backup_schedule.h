// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace sf::store {

/// The cluster setting with the BackupSchedule. It is empty after `sf-node backup --off`.
inline constexpr const char* kBackupSchedule = "backup_schedule";

/// What `sf-node backup --daily` has asked for. It is in the database, so that the other nodes miss
/// the backups of a node that is gone.
struct BackupSchedule {
  std::string node;
  std::string directory;
  std::int64_t keep_days = 0;
  std::int64_t enabled_at = 0;  ///< in seconds since 1970
  std::int64_t saved_at = 0;    ///< the time of its last complete backup; 0 before the first
};

std::string EncodeBackupSchedule(const BackupSchedule& schedule);
/// Returns nothing if `setting` is no schedule.
std::optional<BackupSchedule> DecodeBackupSchedule(const std::string& setting);

}  // namespace sf::store
