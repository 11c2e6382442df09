// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "node/control/context.h"
#include "node/types/apply_lock.h"

namespace sf::control {

enum class LockChange : std::uint8_t { kTake, kRenew, kRelease };

Result<void> ChangeApplyLock(Context& context, const Caller& caller,
                             const ApplyLockRequest& request, LockChange change);

}  // namespace sf::control
