// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "node/base/id.h"
#include "node/model/snapshot_schedule.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The schedules of snapshots, each in the row of its lineage.
///
/// Thread: HTTP or worker (blocks).
class SnapshotScheduleStore {
 public:
  SnapshotScheduleStore(Database& database, EventStore& events)
      : database_(database), events_(events) {}

  /// Takes only the settings from `wanted`. A failed snapshot is retried at once. kNotReady if the
  /// instance is being deleted.
  Result<void> Set(const InstanceId& id, const std::optional<SnapshotSchedule>& wanted);
  /// Waits for the next period, without a snapshot.
  Result<void> Skip(const InstanceId& id);
  /// Records why the snapshot that is due could not even be requested.
  Result<void> RecordRefusal(const InstanceId& id, const std::string& why);

 private:
  Database& database_;
  EventStore& events_;
};

/// Returns the value of the column, which is empty without a schedule.
std::string ScheduleText(const std::optional<SnapshotSchedule>& schedule);

/// Locks the schedule until the transaction ends. Returns nothing if the instance has none or is
/// gone.
Result<std::optional<SnapshotSchedule>> LockSchedule(Session& session, const InstanceId& id);

/// Locks the row of the instance, and changes its schedule. Returns the result, or nothing if the
/// instance has no schedule or is gone.
Result<std::optional<SnapshotSchedule>> EditSchedule(
    Session& session, const InstanceId& id,
    const std::function<void(SnapshotSchedule&, double now)>& edit);

Result<void> RecordScheduleFailure(Session& session, const InstanceId& id, const std::string& why);

}  // namespace sf::store
