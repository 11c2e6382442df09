// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <optional>

#include "node/base/result.h"
#include "node/commands/backup/verification.h"
#include "node/options/config.h"
#include "node/store/store.h"

namespace sf {

struct SaveRequest {
  std::filesystem::path directory;
  VerifyScope verify = VerifyScope::kKnownDamage;
  bool prune = false;  ///< All earlier manual backups expire.
  /// If it is set, the backup is the timer's, whose backups expire after this many days.
  std::optional<std::int64_t> keep_days = {};
};

struct SaveOutcome {
  std::time_t taken_at = 0;
  Result<void> earlier_backups;  ///< an error if they have damaged files
};

/// Makes a complete backup, and then deletes the expired ones. If a file cannot be saved, it names
/// that, saves the rest, and fails. Only the timer may have deleted backups by then: see
/// SpaceMaker. kUnavailable: a retry may help. kCorrupt: a saved database is unreadable.
Result<SaveOutcome> SaveCluster(const Config& config, store::Store& store,
                                const SaveRequest& request);

/// Some file systems accept chmod, and ignore it.
void WarnIfNotPrivate(const std::filesystem::path& backup);

}  // namespace sf
