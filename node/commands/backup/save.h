// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/config.h"

namespace sf {

/// Runs `sf-node backup --to FOLDER`. If a file cannot be saved, it names that, saves the rest, and
/// then fails.
Result<void> SaveCluster(const Invocation& invocation);

}  // namespace sf
