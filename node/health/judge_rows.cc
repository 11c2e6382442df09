// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "node/base/number.h"
#include "node/health/conditions.h"
#include "node/store/backup_schedule.h"

namespace sf::health {
namespace {

void JudgeBackups(const store::Picture& rows, Findings& findings) {
  constexpr int kLateDays = 2;
  constexpr int kOldDays = 30;
  const auto days_since = [&](std::int64_t time) {
    const std::chrono::seconds age(static_cast<std::int64_t>(rows.as_of) - time);
    return std::chrono::floor<std::chrono::days>(age).count();
  };
  if (const auto schedule = store::DecodeBackupSchedule(rows.cluster.backup_schedule)) {
    const auto days = days_since(std::max(schedule->enabled_at, schedule->saved_at));
    if (days < kLateDays) return;
    findings.push_back(
        {&kBackupLate, fmt::format("the daily backup has not succeeded for {} days", days),
         fmt::format("node {} should save to {}", schedule->node, schedule->directory)});
  } else if (const auto saved_at = ToNumber<std::int64_t>(rows.cluster.saved_at)) {
    if (const auto days = days_since(*saved_at); days >= kOldDays)
      findings.push_back(
          {&kBackupOld, fmt::format("the last backup with all files is {} days old", days)});
  }
}

}  // namespace

Findings JudgeRows(const store::Picture& rows) {
  Findings findings;
  JudgeBackups(rows, findings);
  return findings;
}

}  // namespace sf::health
