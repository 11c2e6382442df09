// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_rows.h"

#include <vector>

#include "node/store/backup_schedule.h"
#include "node/store/nodes/cluster_store.h"
#include "tests/catch.h"

namespace sf::health {
namespace {

using Causes = std::vector<std::string>;
constexpr std::int64_t kToday = 1'800'000'000, kOneDay = 86'400;

Causes CausesWith(const std::string& backup_schedule,
                  const std::string& notifications = store::kDeclined) {
  store::Picture rows;
  rows.as_of = kToday;
  rows.cluster.backup_schedule = backup_schedule;
  rows.cluster.notifications = notifications;
  Causes causes;
  for (const Finding& finding : JudgeRows(rows)) causes.push_back(finding.cause);
  return causes;
}

Causes CausesAfter(std::int64_t backup_days, std::int64_t copy_days) {
  return CausesWith(store::EncodeBackupSchedule({.node = "n1",
                                                 .directory = "/saved",
                                                 .enabled_at = kToday + 300 * kOneDay,
                                                 .saved_at = kToday - backup_days * kOneDay,
                                                 .offsite_at = kToday - copy_days * kOneDay}));
}

TEST_CASE("JudgeRows: backups and notifications have a notice until they are set or declined") {
  CHECK(CausesWith("", "") ==
        Causes{"the cluster has no backup", "problems are not reported to anybody"});
  CHECK(CausesWith(store::kDeclined).empty());
  CHECK(JudgeRows(store::Picture()).empty());
  // Release 0.7.0 wrote this.
  CHECK(CausesWith(R"({"directory":"/saved","enabled_at":1799990000,"has_damage":false,)"
                   R"("is_nearly_full":false,"keep_days":14,"node":"n1","saved_at":1799990000})")
            .empty());
}

TEST_CASE(
    "JudgeRows: a backup and its off-site copy are late after two days, whatever a clock said") {
  CHECK(CausesAfter(0, 1).empty());
  CHECK(CausesAfter(0, 2) == Causes{"the off-site copy has not succeeded for 2 days"});
  CHECK(CausesAfter(3, 3) == Causes{"the daily backup has not succeeded for 3 days"});
  CHECK(CausesAfter(-365, 0) ==
        Causes{"the daily backup has not succeeded since a clock was set back"});
}

}  // namespace
}  // namespace sf::health
