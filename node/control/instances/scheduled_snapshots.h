// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "node/control/context.h"
#include "node/types/snapshot_schedule.h"

namespace sf::control {

/// Gives `wanted` the schedule of `body`, a whole request for an instance that has `present`.
Result<void> TakeScheduleFrom(const nlohmann::json& body,
                              const std::optional<SnapshotSchedule>& present,
                              WantedInstance& wanted);

Result<Instance> ScheduleSnapshots(Context& context, const Instance& instance,
                                   const SnapshotScheduleRequest& asked);

/// Whether RequestDueSnapshot() has work on `node`. Thread: any.
bool HasDueSnapshot(const store::Picture& rows, const NodeId& node);

/// Requests the most overdue snapshot of this node, unless it is taking a scheduled one.
Result<void> RequestDueSnapshot(Context& context, const store::FreshRows& rows, Series series);

}  // namespace sf::control
