// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "node/model/lineage.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// One row for each lineage. While it has an instance, the lock of that instance also protects the
/// lineage, and its ports are in the rows of the interfaces, which each successor takes over.
///
/// Thread: HTTP or worker (blocks).
class LineageStore {
 public:
  explicit LineageStore(Database& database) : database_(database) {}

  /// Within Store::Together(), keeps others from bringing back any instance of the lineage of
  /// `then`. Call it before you check that the lineage has none.
  Result<void> Lock(const Instance& then);
  /// Returns the lineage of `then`, which is locked and has no instance any more.
  Result<Lineage> FindEnded(const Instance& then) const;

  /// Removes up to `limit` lineages to which nothing belongs any more.
  Result<std::int64_t> Reap(int limit);

 private:
  Database& database_;
};

/// Makes `made`, whose row is new, the instance of its lineage, and stores its schedule.
Result<void> JoinLineage(Session& session, const Instance& made);

/// Stores the schedule of an instance that exists and is locked.
Result<void> SetLineageSchedule(Session& session, const InstanceId& id,
                                const std::optional<SnapshotSchedule>& schedule);

/// Records what a restore gives back to the lineage of `last`. Call it when that instance ends,
/// before its interfaces are deleted.
Result<void> LeaveLineage(Session& session, const Instance& last);

}  // namespace sf::store
