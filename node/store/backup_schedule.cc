// SPDX-License-Identifier: Apache-2.0
#include "node/store/backup_schedule.h"

#include <nlohmann/json.hpp>

#include "node/base/json_text.h"

namespace sf::store {

std::string EncodeBackupSchedule(const BackupSchedule& schedule) {
  return JsonText({{"node", schedule.node},
                   {"directory", schedule.directory},
                   {"keep_days", schedule.keep_days},
                   {"enabled_at", schedule.enabled_at},
                   {"saved_at", schedule.saved_at},
                   {"has_damage", schedule.has_damage},
                   {"is_nearly_full", schedule.is_nearly_full}});
}

std::optional<BackupSchedule> DecodeBackupSchedule(const std::string& setting) {
  if (setting.empty()) return std::nullopt;
  try {
    const auto fields = nlohmann::json::parse(setting);
    return BackupSchedule{.node = fields.at("node"),
                          .directory = fields.at("directory"),
                          .keep_days = fields.at("keep_days"),
                          .enabled_at = fields.at("enabled_at"),
                          .saved_at = fields.at("saved_at"),
                          .has_damage = fields.value("has_damage", false),
                          .is_nearly_full = fields.value("is_nearly_full", false)};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

// The floating network, which has the number 0, is as old as the cluster.
Result<bool> DeservesBackup(Database& database) {
  const auto rows = TRY(database.Query(
      "SELECT 1 FROM networks WHERE vni = 0 AND created_at < UNIX_TIMESTAMP() - 7 * 86400"
      " AND EXISTS (SELECT 1 FROM artifacts a JOIN artifact_versions v ON v.artifact_uuid = a.uuid"
      " JOIN blobs b ON b.uuid = v.blob_uuid WHERE a.live = 1 AND a.type <> 'other' AND "
      "b.stored)"));
  return !rows.empty();
}

}  // namespace sf::store
