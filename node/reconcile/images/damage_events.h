// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <set>

#include "node/base/result.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Writes events about the files that have become damaged or good between `before` and `now`: for
/// this node, and for each instance whose disk is based on one.
///
/// Thread: worker.
Result<void> AddDamageEvents(store::Store& store, const std::filesystem::path& storage,
                             const std::set<std::filesystem::path>& before,
                             const std::set<std::filesystem::path>& now);

}  // namespace sf::reconcile
