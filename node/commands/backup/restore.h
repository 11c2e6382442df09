// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/config.h"

namespace sf {

/// Runs `sf-node restore`.
Result<void> RestoreDatabase(const Invocation& invocation);

}  // namespace sf
