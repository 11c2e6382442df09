// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/scheduled_snapshots.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/control/instances/named_snapshots.h"
#include "node/types/codec.h"
#include "node/types/error.h"
#include "node/types/series_name.h"

namespace sf::control {
namespace {

Result<void> CheckMayHaveSchedule(const WantedInstance& instance) {
  if (instance.member.group.empty() && !instance.leased) return {};
  return Fail(Code::kConflict, "{} cannot have scheduled snapshots, because it {}",
              instance.spec.name, instance.leased ? "has a lease" : "is a member of a group");
}

/// The time of day that a schedule has ends with a period that cannot keep it.
Result<std::optional<TimeOfDay>> ReadTimeOfDay(const SnapshotScheduleRequest& asked,
                                               const std::optional<TimeOfDay>& present,
                                               const std::string& field) {
  const bool has_whole_days =
      asked.every_s % std::chrono::seconds(std::chrono::days(1)).count() == 0;
  if (!asked.at) return has_whole_days ? present : std::nullopt;
  if (*asked.at == kAnyTime) return std::nullopt;
  TimeOfDay at;
  if (const auto read = FromText(*asked.at, at); !read)
    return WrongField(field, "{}", read.error().message);
  if (!has_whole_days) return WrongField(field, "needs a period of whole days, such as 1d or 7d");
  return at;
}

/// Returns the schedule that `asked` makes of `present`. The fields of errors begin with `prefix`.
Result<std::optional<SnapshotSchedule>> ReadSchedule(const SnapshotScheduleRequest& asked,
                                                     const std::optional<SnapshotSchedule>& present,
                                                     const std::string& prefix) {
  if (asked.every_s == 0) return std::nullopt;
  if (asked.every_s < kMinSnapshotPeriodS)
    return WrongField(prefix + "every", "must be at least an hour, or never");
  SnapshotSchedule schedule = present.value_or(SnapshotSchedule());
  schedule.every_s = asked.every_s;
  schedule.keep = asked.keep.value_or(schedule.keep);
  schedule.at = TRY(ReadTimeOfDay(asked, schedule.at, prefix + "at"));
  schedule.name = asked.name.value_or(schedule.name);
  if (!IsName(schedule.name) || schedule.name.size() > kMaxSeriesName) {
    return WrongField(prefix + "name",
                      "must be 1 to {} letters, digits, dots, hyphens and underscores, and begin "
                      "with a letter or a digit",
                      kMaxSeriesName);
  }
  return schedule;
}

struct DueSnapshot {
  const Instance* instance;
  SnapshotSchedule schedule;
};

/// Returns the most overdue one first. A node takes its scheduled snapshots one at a time, in the
/// same queue as those that users request. After five minutes it stops waiting for a snapshot, so
/// that a hung guest does not block the other schedules.
std::vector<DueSnapshot> DueSnapshotsOn(const store::Picture& rows, const NodeId& node) {
  std::vector<DueSnapshot> due;
  const auto& queue = rows.tasks.snapshots;
  const auto has_turn = [&rows](const auto& one) {
    constexpr double kTurnS = 300;
    return one.second.is_scheduled && std::abs(rows.as_of - one.second.requested_at) < kTurnS;
  };
  if (std::ranges::any_of(queue, has_turn)) return due;
  for (const auto& [id, instance] : rows.instances) {
    const std::optional<SnapshotSchedule>& schedule = instance->snapshots;
    if (schedule && instance->node == node && instance->state == InstanceState::kCreated &&
        (schedule->NextAt() <= rows.as_of || schedule->IsAheadOf(rows.as_of)) &&
        !queue.contains(id) && !instance->awaits_restart())
      due.push_back({instance.get(), *schedule});
  }
  std::ranges::sort(due, {}, [](const DueSnapshot& one) { return one.schedule.NextAt(); });
  return due;
}

Result<bool> IsOffSinceLastOne(Context& context, const Instance& instance) {
  if (MayRun(instance)) return false;
  return std::ranges::any_of(
      TRY(context.store.named_snapshots.List(instance)), [&instance](const NamedSnapshot& one) {
        return one.is_in_series() && one.IsUsable() && !one.HasRunSince(instance);
      });
}

/// Returns whether it has requested a snapshot.
Result<bool> RequestOrSkip(Context& context, const DueSnapshot& due, double now, Series series) {
  const Instance& instance = *due.instance;
  if (due.schedule.IsAheadOf(now) || TRY(IsOffSinceLastOne(context, instance))) {
    TRY(context.store.snapshot_schedules.Skip(instance.uuid));
    return false;
  }
  const std::string name = NameInSeries(due.schedule.name, static_cast<std::time_t>(now));
  TRY(RequestNamedSnapshot(context, instance, name, series));
  return true;
}

}  // namespace

Result<void> TakeScheduleFrom(const nlohmann::json& body,
                              const std::optional<SnapshotSchedule>& present,
                              WantedInstance& wanted) {
  const auto asked = TRY(ReadField<std::optional<SnapshotScheduleRequest>>(body, "snapshots"));
  if (asked) {
    wanted.snapshots = TRY(ReadSchedule(*asked, present, "snapshots."));
    if (wanted.snapshots) wanted.snapshots->is_requested = true;
  } else if (present && !present->is_requested) {
    wanted.snapshots = present;
  }
  return wanted.snapshots ? CheckMayHaveSchedule(wanted) : Result<void>();
}

Result<Instance> ScheduleSnapshots(Context& context, const Instance& instance,
                                   const SnapshotScheduleRequest& asked) {
  auto schedule = TRY(ReadSchedule(asked, instance.snapshots, ""));
  if (schedule) {
    TRY(CheckMayHaveSchedule(instance));
    TRY(DevicesOfSnapshot(instance));
    schedule->is_requested = false;
  }
  TRY(context.store.snapshot_schedules.Set(instance.uuid, schedule));
  context.wake(instance.node);
  return context.store.instances.Find(instance.uuid);
}

bool HasDueSnapshot(const store::Picture& rows, const NodeId& node) {
  return !DueSnapshotsOn(rows, node).empty();
}

Result<void> RequestDueSnapshot(Context& context, const store::FreshRows& rows, Series series) {
  const ActorScope acting({"timer"});
  for (const DueSnapshot& due : DueSnapshotsOn(*rows, context.store.self)) {
    const auto requested = RequestOrSkip(context, due, rows->as_of, series);
    if (requested == true) break;
    if (requested) continue;
    const Error& error = requested.error();
    if (error.code == Code::kUnavailable) return std::unexpected(error);
    // Otherwise, the instance has changed since the rows were read.
    if (error.code != Code::kNotReady && error.reason != Reason::kLocked)
      TRY(context.store.snapshot_schedules.RecordRefusal(due.instance->uuid, error.message));
  }
  return {};
}

}  // namespace sf::control
