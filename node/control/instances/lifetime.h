// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "node/control/context.h"
#include "node/model/instance.h"

namespace sf::control {

/// Has the instance deleted after `seconds` from now. 0 removes the deadline. kConflict if its lab
/// file would delete it earlier.
Result<Instance> SetDeadline(Context& context, const InstanceId& id, std::int64_t seconds);

Result<void> RenewLease(Context& context, const InstanceId& id);

}  // namespace sf::control
