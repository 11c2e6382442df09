// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/model/lineage.h"
#include "node/store/sql/database.h"

// Release 0.7.0 knows no lineages. It has the schedule in the row of the instance, and when that
// ends, it copies the schedule and the open ports into every snapshot. While a node may still run
// that release, or go back to it, we write these copies too, and they overrule a row that has
// `has_copies`. Otherwise a port that such a node has closed could open again.
//
// The next release deletes this file and its calls, and converts the remaining copies in a schema
// step. Each function that writes returns the new value of `has_copies`.
namespace sf::store::lineage_copies {

/// SQL for the schedule of the instance `i`.
inline constexpr char kScheduleOfInstance[] =
    "NULLIF(COALESCE((SELECT l.snapshot_schedule FROM lineages l"
    " WHERE l.instance_uuid = i.uuid AND NOT l.has_copies), i.snapshot_schedule), '')";

Result<bool> WriteAtCreation(Session& session, const Instance& made);
Result<bool> WriteSchedule(Session& session, const Instance& instance);
Result<bool> WriteAtEnd(Session& session, const Lineage& lineage);

/// Takes the lock with which 0.7.0 restores a deleted instance.
Result<void> Lock(Database& database, const InstanceId& lineage);

/// Corrects the ended `lineage` of `then` by its snapshots. If they cannot tell whether 0.7.0 has
/// closed a port, it has no last interfaces.
Result<void> Read(Session& session, const Instance& then, Lineage& lineage);

/// Clears `has_copies` where all snapshots are deleted, and 0.7.0 has not changed them. Call it
/// before their rows are reaped.
Result<void> ReleaseDeletedSnapshots(Database& database);

}  // namespace sf::store::lineage_copies
