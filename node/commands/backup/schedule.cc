// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/schedule.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <functional>
#include <string>
#include <system_error>
#include <thread>

#include "compute/capacity.h"
#include "node/base/option_text.h"
#include "node/base/test_point.h"
#include "node/base/text.h"
#include "node/commands/backup/folder.h"
#include "node/commands/backup/offsite.h"
#include "node/commands/backup/save.h"
#include "node/commands/backup/watchdog.h"
#include "node/commands/systemd_unit.h"
#include "node/daemon/settings.h"
#include "node/store/backup_schedule.h"
#include "node/store/store.h"

namespace sf {
namespace {

using namespace std::chrono_literals;
using store::BackupSchedule;

constexpr const char* kBackupTimer = "sf-backup.timer";
constexpr int kDefaultKeepDays = 14;
constexpr std::chrono::seconds kStallPeriod = 30min;

std::string CommandToEnable(const BackupSchedule& schedule) {
  return fmt::format("sudo sf-node backup --to {} --daily --keep-days {}",
                     ShellQuoted(schedule.directory), schedule.keep_days);
}

Result<void> CheckTimerHasSameOptions(const Invocation& invocation) {
  const auto& given = invocation.given;
  if (invocation.config_file == kDefaultConfigFile && !given.contains("SQL_URL") &&
      !given.contains("NODE_NAME") && !given.contains("STORAGE_PATH"))
    return {};
  return Fail(Code::kInvalid,
              "the timer reads only {}: set SQL_URL, NODE_NAME and STORAGE_PATH there, not with "
              "flags or environment variables",
              kDefaultConfigFile);
}

/// Records a result of `schedule`, unless the operator has replaced it meanwhile.
Result<void> RecordResult(store::Store& store, const BackupSchedule& schedule,
                          const std::function<void(BackupSchedule&)>& change) {
  const std::string before = TRY(store.cluster.GetOrEmpty(store::kBackupSchedule));
  auto stored = store::DecodeBackupSchedule(before);
  if (!stored || stored->node != schedule.node || stored->directory != schedule.directory)
    return {};
  change(*stored);
  auto done = store.cluster.Replace(store::kBackupSchedule, before, EncodeBackupSchedule(*stored));
  return !done && done.error().code == Code::kConflict ? Result<void>() : done;
}

Result<SaveOutcome> SaveBySchedule(const Config& config, store::Store& store,
                                   const BackupSchedule& schedule, VerifyScope scope) {
  auto outcome = SaveCluster(
      config, store,
      {.directory = schedule.directory, .verify = scope, .keep_days = schedule.keep_days});
  const auto recorded = RecordResult(store, schedule, [&](BackupSchedule& done) {
    if (outcome) {
      done.saved_at = outcome->taken_at;
      done.has_damage = !outcome->earlier_backups;
      // From now on, a script that never ends or never succeeds is late.
      if (done.offsite_at == 0 && HasOffsiteScript()) done.offsite_at = outcome->taken_at;
    } else if (outcome.error().code == Code::kCorrupt ||
               !KnownDamage(BackupFolder(schedule.directory)).empty()) {
      done.has_damage = true;
    }
    if (const auto disk = compute::ReadDiskSpace(schedule.directory))
      done.is_nearly_full = disk->free_bytes < disk->total_bytes / 10;
  });
  if (outcome) TRY(recorded);
  return outcome;
}

/// A script that has disappeared counts as failed, so that the copies cannot end unnoticed.
Result<void> CopyOffsite(store::Store& store, const BackupSchedule& schedule,
                         std::time_t taken_at) {
  if (schedule.offsite_at == 0 && !HasOffsiteScript()) return {};
  const Result<void> copied = RunOffsiteScript(schedule.directory);
  const Result<void> recorded = RecordResult(store, schedule, [&](BackupSchedule& done) {
    done.offsite_failed = !copied;
    if (copied) done.offsite_at = taken_at;
  });
  return copied ? recorded : copied;
}

Result<void> TryScheduledBackup(const Config& config) {
  // The timer starts no other run until this one has ended.
  std::jthread watchdog = ExitWhenStalled(kStallPeriod / TestSpeedup());
  const auto store = OpenStore(config);
  const auto setting = store->cluster.Get(store::kBackupSchedule);
  if (!setting && setting.error().code == Code::kNotFound)
    return Fail(Code::kNotFound,
                "the database has no backup schedule: run sudo sf-node backup --to DIR --daily");
  if (!setting) return std::unexpected(setting.error());
  const auto schedule = store::DecodeBackupSchedule(*setting);
  if (!schedule || schedule->node != config.node_name) {
    fmt::print("The daily backup {}.\n",
               schedule ? "has moved to node " + schedule->node : "is disabled");
    return {};
  }
  if (!BackupFolder(schedule->directory).HasBackupSince(schedule->saved_at)) {
    return Fail(Code::kNotFound,
                "{} no longer has its earlier backups: mount its disk. If they are lost, start "
                "again with {}",
                schedule->directory, CommandToEnable(*schedule));
  }
  const SaveOutcome saved = TRY(SaveBySchedule(config, *store, *schedule, VerifyScope::kNextShare));
  watchdog.request_stop();  // It cannot see the script's progress, which has its own deadline.
  TRY(CopyOffsite(*store, *schedule, saved.taken_at));
  return saved.earlier_backups;
}

}  // namespace

Result<void> EnableDailyBackup(const Invocation& invocation, const std::filesystem::path& directory,
                               std::optional<int> keep_days, bool verify_all) {
  const Config& config = invocation.config;
  TRY(CheckCanChangeServices());
  TRY(CheckTimerHasSameOptions(invocation));
  const auto store = OpenStore(config);
  const auto before =
      store::DecodeBackupSchedule(TRY(store->cluster.GetOrEmpty(store::kBackupSchedule)));
  const bool had_offsite = before && before->offsite_at != 0;
  const bool keeps_offsite = had_offsite && HasOffsiteScript();
  std::error_code unknown;
  const BackupSchedule schedule{
      .node = config.node_name,
      .directory = std::filesystem::absolute(directory, unknown),
      .keep_days = keep_days.value_or(before ? before->keep_days : kDefaultKeepDays),
      // Only a successful run ends a problem.
      .enabled_at = before ? before->LastGoodTime() : std::time(nullptr),
      .has_damage = before && before->has_damage,
      .offsite_at = keeps_offsite ? before->offsite_at : 0,
      .offsite_failed = keeps_offsite && before->offsite_failed};
  // An unusable directory must not replace a schedule that works.
  const std::string cluster_id = TRY(store->cluster.Get("id"));
  TRY(BackupFolder(schedule.directory).Begin(config, cluster_id));
  TRY(ChangeUnit(kBackupTimer, UnitAction::kStart));
  TRY(store->cluster.Set(store::kBackupSchedule, EncodeBackupSchedule(schedule)));
  fmt::print(
      "This node will back up the cluster nightly and keep backups for {} days. To disable: sudo "
      "sf-node backup --off\n",
      schedule.keep_days);
  if (before && (before->node != schedule.node || before->directory != schedule.directory))
    fmt::print("This replaces the daily backup to {} on node {}.\n", before->directory,
               before->node);
  if (had_offsite && !keeps_offsite)
    fmt::print("The off-site copies end, because this node has no {}.\n", kOffsiteScript);
  const VerifyScope scope = verify_all ? VerifyScope::kAll : VerifyScope::kNextShare;
  return TRY(SaveBySchedule(config, *store, schedule, scope)).earlier_backups;
}

Result<void> RunScheduledBackup(const Config& config) {
  for (const std::chrono::seconds pause : {10s, 60s, 300s, 1800s}) {
    Result<void> done = TryScheduledBackup(config);
    if (done || done.error().code != Code::kUnavailable) return done;
    fmt::print(stderr, "Retrying in {} s: {}\n", pause.count(), done.error().message);
    std::this_thread::sleep_for(pause);
  }
  return TryScheduledBackup(config);
}

Result<void> DisableDailyBackup(const Config& config) {
  TRY(OpenStore(config)->cluster.Set(store::kBackupSchedule, store::kDeclined));
  // A timer that stays on, as on another node, does nothing without the schedule.
  if (CheckCanChangeServices()) TRY(StopBackupTimer());
  fmt::print("Disabled the daily backup. Existing backups are kept.\n");
  return {};
}

Result<void> StopBackupTimer() {
  TRY(ChangeUnit(kBackupTimer, UnitAction::kStop));
  return ChangeUnit("sf-backup.service", UnitAction::kStop);
}

void WarnOfOrphanedSchedule(const Config& config) {
  const auto store = OpenStore(config);
  const auto schedule =
      store::DecodeBackupSchedule(store->cluster.Get(store::kBackupSchedule).value_or(""));
  if (!schedule) return;
  const auto nodes = store->nodes.List();
  if (!nodes || std::ranges::contains(*nodes, NodeId(schedule->node), &NodeRecord::name)) return;
  fmt::print(
      "The daily backup has stopped, because node {} is no longer in the cluster. On a node of the "
      "cluster, run: {}\n",
      schedule->node, CommandToEnable(*schedule));
}

}  // namespace sf
