// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/backup.h"

#include <cstdio>
#include <memory>

#include "node/cluster/backup.h"
#include "node/commands/backup/list.h"
#include "node/commands/backup/save.h"
#include "node/commands/backup/schedule.h"
#include "node/daemon/settings.h"

namespace sf {
namespace {

struct BackupFlags {
  std::string to, file, list;
  bool prune = false, verify = false, daily = false, off = false, scheduled = false;
  std::optional<int> keep_days;
};

std::vector<CommandParameter> ParametersOf(BackupFlags& flags) {
  constexpr int kMaxKeepDays = 36500;
  return {{"--to",
           &flags.to,
           "save the database, and all uploads, named images and snapshots",
           {.value_name = "DIR"}},
          {"FILE",
           &flags.file,
           "save only the database, to this file; - is standard output",
           {.excludes = {"--to"}}},
          {"--prune",
           &flags.prune,
           "with --to: delete earlier manual backups afterwards",
           {.needs = "--to"}},
          {"--verify",
           &flags.verify,
           "with --to: reread the saved files, and replace damaged ones",
           {.needs = "--to"}},
          {"--daily",
           &flags.daily,
           "with --to: repeat the backup each night",
           {.needs = "--to", .excludes = {"--prune"}}},
          {"--keep-days",
           &flags.keep_days,
           "with --daily: how long backups are kept (default 14)",
           {.value_name = "DAYS", .needs = "--daily", .range = std::pair(1, kMaxKeepDays)}},
          {"--list",
           &flags.list,
           "list the saved files",
           {.value_name = "DIR",
            .excludes = {"--to", "FILE"},
            .path = ParameterRules::Path::kExistingDirectory}},
          {"--off",
           &flags.off,
           "do without daily backups: stop them, and end the notice in sf status",
           {.excludes = {"--to", "FILE", "--list"}}},
          {"--scheduled",
           &flags.scheduled,
           "run the daily backup, as its timer does",
           {.excludes = {"--to", "FILE", "--list", "--off"}}}};
}

Result<Needs> NeedsOf(const BackupFlags& flags) {
  if (!flags.list.empty()) return Needs::kNothing;
  if (flags.to.empty() && flags.file.empty() && !flags.off && !flags.scheduled)
    return Fail(Code::kInvalid, "--to DIR or FILE is required; see sf-node --help");
  return Needs::kDatabase;
}

Result<void> BackUp(const Invocation& invocation, const BackupFlags& flags) {
  const Config& config = invocation.config;
  if (!flags.list.empty()) return ListSavedImages(flags.list);
  if (flags.off) return DisableDailyBackup(config);
  if (flags.scheduled) return RunScheduledBackup(config);
  if (flags.daily) return EnableDailyBackup(invocation, flags.to, flags.keep_days, flags.verify);
  if (!flags.to.empty()) {
    const VerifyScope verify = flags.verify ? VerifyScope::kAll : VerifyScope::kKnownDamage;
    return TRY(SaveCluster(config, *OpenStore(config), {flags.to, verify, flags.prune}))
        .earlier_backups;
  }
  const BackupDone done = TRY(TakeBackup(config, flags.file));
  if (flags.file != "-") WarnIfNotPrivate(flags.file);
  // Not to standard output, which may get the backup.
  fmt::print(stderr, "Backed up cluster {} as of {}: {} lines, schema version {}.\n",
             done.head.cluster_id, done.head.taken_at, done.lines, done.head.schema);
  return {};
}

}  // namespace

Command BackupCommand() {
  const auto flags = std::make_shared<BackupFlags>();
  return {
      .name = "backup",
      .description = "Back up the cluster, excluding instance disks. A backup contains secrets.",
      .parameters = ParametersOf(*flags),
      .prepare = [flags](const Environment&) { return NeedsOf(*flags); },
      .run = [flags](const Invocation& invocation) { return BackUp(invocation, *flags); }};
}

}  // namespace sf
