// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/model/snapshot.h"

namespace sf::control {

/// If a restore of `snapshot` would stop the guest of `instance`, has the holders of its files
/// verify them first. Waits for a few seconds, and then returns kNotReady with the reason
/// kVerifying, so that the caller repeats its request. kConflict if a file has no good replica.
Result<void> VerifyBeforeStopping(Context& context, const Instance& instance,
                                  const NamedSnapshot& snapshot);

}  // namespace sf::control
