// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/snapshot_schedules.h"

#include "node/base/json_text.h"
#include "node/store/images/snapshot_series.h"
#include "node/store/instances/instance_store.h"
#include "node/store/instances/lineage_store.h"
#include "node/store/row_lock.h"
#include "node/store/select.h"
#include "node/types/action.h"

namespace sf::store {
namespace {

struct LockedSchedule {
  std::optional<SnapshotSchedule> schedule = {};
  double now = 0;
  bool is_ending = true;
};

Result<LockedSchedule> ReadLocked(Session& session, const InstanceId& id) {
  LockedSchedule locked;
  TRY(LockRow(session, kInstanceRows, id));
  for (const Row& row :
       TRY(session.Query(fmt::format("SELECT {}, UNIX_TIMESTAMP(NOW(6)), i.state = 'delete-wait'"
                                     " FROM instances i WHERE i.uuid = ? AND i.state <> 'deleted'",
                                     kScheduleOfInstance),
                         id))) {
    TRY(ReadColumn(row, 0, locked.schedule));
    locked.now = row.Real(1);
    locked.is_ending = row.Integer(2) != 0;
  }
  return locked;
}

SnapshotSchedule WithSettings(SnapshotSchedule schedule, const SnapshotSchedule& wanted,
                              double now) {
  const bool has_other_times = schedule.every_s != wanted.every_s || schedule.at != wanted.at;
  schedule.name = wanted.name;
  schedule.every_s = wanted.every_s;
  schedule.keep = wanted.keep;
  schedule.at = wanted.at;
  schedule.is_requested = wanted.is_requested;
  schedule.trims_to = 0;
  if (has_other_times)
    schedule.DueAt(schedule.last_at + static_cast<double>(schedule.every_s), now);
  schedule.ForgetFailures();
  return schedule;
}

std::string NameOfSeries(const std::optional<SnapshotSchedule>& schedule) {
  return schedule ? schedule->name : "";
}

/// A later schedule may keep fewer, and must not displace what this one has kept.
Result<void> EndSeries(Session& session, const InstanceId& id) {
  for (const Instance& instance : TRY(SelectInstances(session, {.uuid = id}))) {
    TRY(session.Execute("UPDATE named_snapshots SET series = '' WHERE lineage = ?",
                        LineageOf(instance)));
  }
  return {};
}

}  // namespace

Result<void> SnapshotScheduleStore::Set(const InstanceId& id,
                                        const std::optional<SnapshotSchedule>& wanted) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    const LockedSchedule locked = TRY(ReadLocked(session, id));
    if (locked.is_ending) return Fail(Code::kNotReady, "instance {} is being deleted", id);
    if (!wanted && !locked.schedule) return {};
    std::optional<SnapshotSchedule> schedule;
    NewEvent event{Action::kScheduleRemoved, id};
    if (wanted) {
      schedule = WithSettings(locked.schedule.value_or(SnapshotSchedule()), *wanted, locked.now);
      event = {Action::kScheduleSet, id, {{"every", wanted->every_s}, {"keep", wanted->keep}}};
    }
    if (NameOfSeries(locked.schedule) != NameOfSeries(schedule)) TRY(EndSeries(session, id));
    TRY(SetLineageSchedule(session, id, schedule));
    return events_.Add(session, event);
  });
}

Result<void> SnapshotScheduleStore::Skip(const InstanceId& id) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(EditSchedule(session, id, &SnapshotSchedule::Advance));
    return {};
  });
}

Result<void> SnapshotScheduleStore::RecordRefusal(const InstanceId& id, const std::string& why) {
  return database_.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(RecordScheduleFailure(session, id, why));
    return events_.Add(session, {Action::kScheduleRefused, id, {{"error", why}}});
  });
}

std::string ScheduleText(const std::optional<SnapshotSchedule>& schedule) {
  return schedule ? JsonText(Encoded(*schedule)) : "";
}

Result<std::optional<SnapshotSchedule>> LockSchedule(Session& session, const InstanceId& id) {
  return TRY(ReadLocked(session, id)).schedule;
}

Result<std::optional<SnapshotSchedule>> EditSchedule(
    Session& session, const InstanceId& id,
    const std::function<void(SnapshotSchedule&, double now)>& edit) {
  LockedSchedule locked = TRY(ReadLocked(session, id));
  if (!locked.schedule) return std::nullopt;
  edit(*locked.schedule, locked.now);
  TRY(SetLineageSchedule(session, id, locked.schedule));
  return locked.schedule;
}

Result<void> RecordScheduleFailure(Session& session, const InstanceId& id, const std::string& why) {
  for (const Instance& instance : TRY(SelectInstances(session, {.uuid = id}))) {
    const bool is_series_empty = !TRY(HasSeries(session, instance));
    TRY(EditSchedule(session, id, [&](SnapshotSchedule& schedule, double now) {
      schedule.NoteFailure(Storable(why), is_series_empty, now);
    }));
  }
  return {};
}

}  // namespace sf::store
