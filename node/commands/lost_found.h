// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/options/config.h"

namespace sf {

/// Runs `sf-node lost-found` and its verbs. It needs neither the daemon nor the database.
Result<void> UseLostFound(const Invocation& invocation);

}  // namespace sf
