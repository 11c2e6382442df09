// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "node/model/trusted_time.h"
#include "node/options/config.h"
#include "node/store/schema.h"

namespace sf {

// These functions manage the backups in STORAGE_PATH/backups. Each host with a copy of the database
// that `setup` made keeps its own. Their names begin with the cluster's id and the date in UTC.

/// Returns whether this host should have today's backup, and lacks it.
bool IsBackupDue(const Config& config, const std::string& cluster_id);

/// Makes today's backup if it is due. With a `time`, it then deletes all backups before the last
/// seven daily ones, so a host that was off for a month still has them. Thread: worker.
Result<void> KeepDailyBackups(const Config& config, const std::string& cluster_id,
                              std::optional<TrustedTime> time);

/// Calls store::Migrate(). If `setup` made the database, it takes a backup first, and migrates
/// nothing if that fails.
Result<store::Migration> BackUpAndMigrate(const Config& config, store::Database& database);

}  // namespace sf
