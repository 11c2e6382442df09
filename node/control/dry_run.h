// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/control/context.h"
#include "node/types/change.h"

namespace sf::control {

/// Takes all `steps` in one transaction, and rolls that back. So each step sees the networks, the
/// room, the quota, the addresses and the ports as the earlier ones leave them. A deletion counts
/// as finished at once, and each change may replace its object.
///
/// A step for an instance or a group that lacks something is postponed until another step has freed
/// it. Only the deletions that it needs overtake it. The result has the order that works. The field
/// of an error begins with "steps[N]". Returns kTooLarge if the steps take too long, because they
/// hold locks that other calls need.
Result<std::vector<StepOutcome>> TrySteps(Context& context, const Caller& caller,
                                          const std::vector<DryRunStep>& steps);

}  // namespace sf::control
