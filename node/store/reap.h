// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>

#include "node/model/trusted_time.h"
#include "node/store/store.h"

namespace sf::store {

/// Removes the rows of objects that were deleted long enough ago, and old events. It works in small
/// batches, so that other statements do not have to wait. Each kind gets one batch. Then the kinds
/// with more rows take turns until `budget` is used up. Without `now`, it does only the steps that
/// lose nothing if a clock is wrong. Returns the first error.
///
/// Thread: worker (blocks).
Result<void> Reap(Store& store, std::optional<TrustedTime> now, int event_days,
                  std::chrono::seconds budget = std::chrono::seconds(15));

}  // namespace sf::store
