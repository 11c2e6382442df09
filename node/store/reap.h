// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "node/store/store.h"

namespace sf::store {

/// Removes the rows of objects that were deleted long enough ago, and old events. It works in small
/// batches, so that other statements do not have to wait. Each kind gets one batch. Then the kinds
/// with more rows take turns until `budget` is used up. Returns the first error.
///
/// Thread: worker (blocks).
Result<void> Reap(Store& store, int event_days,
                  std::chrono::seconds budget = std::chrono::seconds(15));

/// Does only the part of Reap() that loses nothing if a clock is wrong: it removes the rows of
/// deleted groups and namespaces.
Result<void> ReapNames(Store& store);

}  // namespace sf::store
