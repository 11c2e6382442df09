// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/config.h"

// A cluster has one schedule (store/backup_schedule.h), and sf-backup.timer runs it on its node.
namespace sf {

/// Runs `sf-node backup --to DIR --daily`. The timer stays on if this first backup is incomplete.
Result<void> EnableDailyBackup(const Invocation& invocation, const std::filesystem::path& directory,
                               std::optional<int> keep_days, bool verify_all);

/// Runs `sf-node backup --scheduled`, the command of sf-backup.service.
Result<void> RunScheduledBackup(const Config& config);

/// Runs `sf-node backup --off`, which works on any node.
Result<void> DisableDailyBackup(const Config& config);

/// Disables this machine's timer, and ends a backup that it has started.
Result<void> StopBackupTimer();

/// Asks the operator to enable the daily backup again if its node has left the cluster.
void WarnOfOrphanedSchedule(const Config& config);

}  // namespace sf
