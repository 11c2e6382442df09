// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/config.h"

namespace sf {

/// Runs `sf-node notify`. Only a change of the settings needs the database.
Result<void> Notify(const Invocation& invocation);

}  // namespace sf
