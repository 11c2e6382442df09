// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/args/verb.h"
#include "node/types/snapshot_schedule.h"

namespace sf::cli {

/// Sets the schedule, and waits for the first snapshot of a new one, as long as --async allows.
Result<Outcome> ScheduleSnapshots(ApiClient& client, const std::string& instance,
                                  const SnapshotScheduleRequest& request, Style style);

}  // namespace sf::cli
