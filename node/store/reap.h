// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/store/store.h"

namespace sf::store {

/// Removes the rows of objects that were deleted long enough ago, and old events. Removes a limited
/// number of each kind, so that other statements do not have to wait. It tries all kinds, and
/// returns the first error.
///
/// Thread: worker (blocks).
Result<void> Reap(Store& store, int event_days);

}  // namespace sf::store
