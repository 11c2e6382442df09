// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/health/restart_counter.h"
#include "node/options/config.h"

namespace sf {

/// Asks each database server, also a replica that is not in use, and skips those that are down.
/// Thread: worker (blocks).
void ReadDatabaseUptimes(Config config, health::RestartCounter& counter);

}  // namespace sf
