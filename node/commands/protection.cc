// SPDX-License-Identifier: Apache-2.0
#include "node/commands/protection.h"

#include <unistd.h>

#include <cstdio>
#include <functional>
#include <iostream>
#include <string>
#include <string_view>

#include "node/base/text.h"
#include "node/commands/backup/schedule.h"
#include "node/commands/notify.h"
#include "node/health/conditions.h"
#include "node/store/backup_schedule.h"

namespace sf {
namespace {

bool LacksBackup(store::Store& store) {
  return store.cluster.GetOrEmpty(store::kBackupSchedule) == "" &&
         store.cluster.GetOrEmpty(store::kSavedAt) == "";
}

bool LacksNotifications(store::Store& store) {
  return store.cluster.GetOrEmpty(store::kNotifications) == "";
}

/// The end of the input gives an empty answer.
std::string ReadAnswerTo(std::string_view prompt) {
  std::fflush(stdout);
  fmt::print(stderr, "{}: ", prompt);
  std::string line;
  std::getline(std::cin, line);
  return std::string(Trimmed(line));
}

void AskUntilApplied(std::string_view prompt,
                     const std::function<Result<void>(const std::string&)>& apply) {
  for (std::string answer; !(answer = ReadAnswerTo(prompt)).empty();) {
    const Result<void> done = apply(answer);
    if (done) return;
    fmt::print(stderr, "{}\n", done.error().message);
  }
}

Result<void> ApplyBackupAnswer(const Invocation& node, const std::string& answer) {
  if (answer == "none") return DisableDailyBackup(node.config);
  // Otherwise, a "y" would become a directory.
  if (!answer.starts_with('/')) return Fail(Code::kInvalid, "the directory must begin with /");
  return EnableDailyBackup(node, answer, /*keep_days=*/std::nullopt, /*verify_all=*/false);
}

Result<void> ApplyNotificationAnswer(const Config& config, const std::string& answer) {
  if (answer == "none") return Notify(config, {.off = true});
  if (answer.contains("://")) return Notify(config, {.webhook = answer, .test = true});
  if (!answer.contains('@'))
    return Fail(Code::kInvalid, "that is neither a URL nor a mail address");
  const std::string server =
      ReadAnswerTo("Mail server, as smtps://USER@HOST, smtp://USER@HOST:587 or smtp://HOST");
  return Notify(config, {.smtp = server, .mail = {answer}, .test = true});
}

}  // namespace

void AskForProtection(const Config& config, const std::string& config_file, store::Store& store) {
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDOUT_FILENO) != 1) return;
  const Invocation node{
      .config = config, .config_file = config_file, .given = {}, .description = {}};
  if (LacksBackup(store)) {
    fmt::print(
        "\nWhere should the daily backup go? Use another disk, as in /mnt/backup/shakenfist.\n");
    AskUntilApplied("Directory, 'none', or Enter to decide later",
                    [&](const std::string& answer) { return ApplyBackupAnswer(node, answer); });
  }
  if (LacksNotifications(store)) {
    fmt::print("\nWhere should the cluster report its problems? It sends a test message there.\n");
    AskUntilApplied(
        "Webhook URL, mail address, 'none', or Enter to decide later",
        [&](const std::string& answer) { return ApplyNotificationAnswer(config, answer); });
  }
  fmt::print("\n");
}

void PrintMissingProtection(store::Store& store) {
  if (LacksBackup(store)) fmt::print("There is no backup. {}\n", health::kNoBackup.remedy);
  if (LacksNotifications(store))
    fmt::print("Notifications are off. {}\n", health::kNoNotifications.remedy);
}

}  // namespace sf
