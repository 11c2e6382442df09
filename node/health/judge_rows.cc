// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_rows.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>

#include "node/base/number.h"
#include "node/health/conditions.h"
#include "node/store/backup_schedule.h"

namespace sf::health {
namespace {

/// Returns nothing for a time that a wrong clock has put far into the future.
std::optional<std::int64_t> DaysSince(std::int64_t time, const store::Picture& rows) {
  const std::chrono::seconds age(static_cast<std::int64_t>(rows.as_of) - time);
  if (age < -std::chrono::days(1)) return std::nullopt;
  return std::chrono::floor<std::chrono::days>(age).count();
}

/// Returns an empty text if a daily job that last succeeded at `time` is not late.
std::string DescribeLateness(std::int64_t time, const store::Picture& rows) {
  constexpr int kLateDays = 2;
  const auto days = DaysSince(time, rows);
  if (!days) return "has not succeeded since a clock was set back";
  return *days < kLateDays ? "" : fmt::format("has not succeeded for {} days", *days);
}

void JudgeDailyBackup(const store::BackupSchedule& schedule, const store::Picture& rows,
                      Findings& findings) {
  const std::string place = fmt::format("{} on node {}", schedule.directory, schedule.node);
  if (schedule.has_damage)
    findings.push_back({&kBackupDamaged, "the daily backup has damaged files", place});
  if (schedule.is_nearly_full)
    findings.push_back({&kBackupNearlyFull, "the daily backup's disk is over 90% full", place});
  const std::string late = DescribeLateness(schedule.LastGoodTime(), rows);
  if (!late.empty()) {
    findings.push_back(
        {&kBackupLate, "the daily backup " + late,
         fmt::format("node {} should save to {}", schedule.node, schedule.directory)});
  }
  if (schedule.offsite_at == 0) return;
  // Without a new backup, there is nothing to copy.
  const std::string copy_late = late.empty() ? DescribeLateness(schedule.offsite_at, rows) : "";
  if (!copy_late.empty()) {
    findings.push_back({&kOffsiteCopyFails, "the off-site copy " + copy_late, place});
  } else if (schedule.offsite_failed) {
    findings.push_back({&kOffsiteCopyFails, "the last off-site copy failed", place});
  }
}

void JudgeBackups(const store::Picture& rows, Findings& findings) {
  constexpr int kOldDays = 30;
  if (const auto schedule = store::DecodeBackupSchedule(rows.cluster.backup_schedule)) {
    JudgeDailyBackup(*schedule, rows, findings);
  } else if (const auto saved_at = ToNumber<std::int64_t>(rows.cluster.saved_at)) {
    if (const auto days = DaysSince(*saved_at, rows); !days) {
      findings.push_back({&kBackupOld, "the last complete backup is dated in the future"});
    } else if (*days >= kOldDays) {
      findings.push_back(
          {&kBackupOld, fmt::format("the last complete backup is {} days old", *days)});
    }
  } else if (rows.cluster.backup_schedule.empty()) {
    findings.push_back({&kNoBackup, "the cluster has no backup"});
  }
}

void JudgeSnapshots(const store::Picture& rows, Findings& findings) {
  constexpr std::size_t kMaxNamed = 3;
  std::vector<std::string> late;
  // Otherwise, one tenant's failing schedule would keep the alarm for all others from being sent.
  std::map<std::string, std::string> by_namespace;
  for (const auto& [id, instance] : rows.instances) {
    const std::string why = WhySnapshotIsLate(*instance, rows.as_of);
    if (why.empty()) continue;
    late.push_back(fmt::format("{}/{}: {}", instance->spec.name_space, instance->spec.name, why));
    by_namespace.emplace(instance->spec.name_space.value, late.back());
  }
  if (late.empty()) return;
  const std::string cause =
      fmt::format("instances whose scheduled snapshot is late: {}", late.size());
  late.resize(std::min(late.size(), kMaxNamed));
  findings.push_back(
      {&kSnapshotsLate, cause, fmt::to_string(fmt::join(late, "; ")), std::move(by_namespace)});
}

void JudgeIpv4OnlySite(const store::Picture& rows, Findings& findings) {
  constexpr std::size_t kMaxNames = 5;
  if (!PublicIpv6AddressesOf(rows.nodes).empty()) return;
  std::vector<std::string> names;
  for (const auto& [id, network] : rows.networks) {
    if (network->netblock6 && network->provide_nat)
      names.push_back(fmt::format("{}/{}", network->name_space, network->name));
  }
  if (names.empty()) return;
  const std::string cause =
      fmt::format("networks that use IPv6 although no node has it: {}", names.size());
  names.resize(std::min(names.size(), kMaxNames));
  findings.push_back({&kIpv4Only, cause, fmt::to_string(fmt::join(names, ", "))});
}

void JudgeFloatingAddresses(const store::Picture& rows, Findings& findings) {
  constexpr std::uint64_t kReservedAddresses = 3;
  constexpr std::uint64_t kNoticePercent = 90;
  const auto floating = rows.networks.find(kFloatingNetwork);
  if (floating == rows.networks.end()) return;
  std::uint64_t used = 0;
  for (const auto& [id, network] : rows.networks)
    used += network->routed.size() + (network->floating_gateway.empty() ? 0 : 1);
  for (const auto& [id, instance] : rows.instances) {
    for (const Interface& interface : instance->interfaces) {
      if (!interface.floating.empty()) ++used;
    }
  }
  const std::uint64_t all = floating->second->netblock.size() - kReservedAddresses;
  if (used * 100 < all * kNoticePercent) return;
  findings.push_back(
      {&kFewFloatingAddresses, fmt::format("{} of {} floating addresses are in use", used, all)});
}

void JudgeExpiry(const store::Picture& rows, Findings& findings) {
  const auto seconds = ToNumber<std::int64_t>(rows.cluster.expiry_pause);
  if (!seconds) return;
  const auto hours = std::chrono::ceil<std::chrono::hours>(std::chrono::seconds(*seconds)).count();
  findings.push_back(
      {&kExpiryPaused,
       hours > 1 ? fmt::format("nothing is deleted for its age for {} more hours, because a clock "
                               "was far off, or the cluster was down for over a day",
                               hours)
                 : "nothing is deleted for its age at present, because a clock is or was wrong"});
}

}  // namespace

Findings JudgeRows(const store::Picture& rows) {
  Findings findings;
  if (rows.as_of == 0) return findings;  // This node has never read the rows.
  JudgeBackups(rows, findings);
  if (rows.cluster.notifications.empty())
    findings.push_back({&kNoNotifications, "problems are not reported to anybody"});
  JudgeSnapshots(rows, findings);
  JudgeExpiry(rows, findings);
  JudgeIpv4OnlySite(rows, findings);
  JudgeFloatingAddresses(rows, findings);
  return findings;
}

std::string WhySnapshotIsLate(const Instance& instance, double now) {
  const std::optional<SnapshotSchedule>& schedule = instance.snapshots;
  if (!schedule || IsEnding(instance.state) || !(schedule->IsLate(now) || schedule->IsFailing()))
    return "";
  if (instance.state == InstanceState::kError)
    return "the instance has failed: " + instance.error_message;
  if (!schedule->error.empty()) return schedule->error;
  return fmt::format("node {} is down, or has not finished it yet", instance.node);
}

}  // namespace sf::health
