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
                   {"is_nearly_full", schedule.is_nearly_full},
                   {"offsite_at", schedule.offsite_at},
                   {"offsite_failed", schedule.offsite_failed}});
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
                          .is_nearly_full = fields.value("is_nearly_full", false),
                          .offsite_at = fields.value("offsite_at", std::int64_t{0}),
                          .offsite_failed = fields.value("offsite_failed", false)};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace sf::store
