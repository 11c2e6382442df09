// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/scheduled_snapshots.h"

#include <algorithm>
#include <vector>

#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/control/instances/named_snapshots.h"
#include "node/types/codec.h"
#include "node/types/error.h"
#include "node/types/series_name.h"

namespace sf::control {
namespace {

Result<void> CheckMayHaveSchedule(const Instance& instance) {
  if (instance.member.group.empty() && !instance.leased) return {};
  return Fail(Code::kConflict, "{} cannot have scheduled snapshots, because it {}",
              instance.spec.name, instance.leased ? "has a lease" : "is a member of a group");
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

/// Returns the most overdue one first.
std::vector<DueSnapshot> DueSnapshotsOn(const store::Picture& rows, const NodeId& node) {
  std::vector<DueSnapshot> due;
  if (!rows.tasks.snapshots.empty()) return due;
  for (const auto& [id, instance] : rows.instances) {
    const std::optional<SnapshotSchedule>& schedule = instance->snapshots;
    if (schedule && instance->node == node && instance->state == InstanceState::kCreated &&
        (schedule->NextAt() <= rows.as_of || schedule->IsAheadOf(rows.as_of)))
      due.push_back({instance.get(), *schedule});
  }
  std::ranges::sort(due, {}, [](const DueSnapshot& one) { return one.schedule.NextAt(); });
  return due;
}

Result<bool> IsOffSinceLastOne(Context& context, const Instance& instance) {
  if (MayRun(instance)) return false;
  return std::ranges::any_of(
      TRY(context.store.named_snapshots.List(instance)), [&instance](const NamedSnapshot& one) {
        return one.is_scheduled && one.IsUsable() && !one.HasRunSince(instance);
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
                              const std::optional<SnapshotSchedule>& present, Instance& wanted) {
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
