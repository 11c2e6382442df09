// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "node/store/sql/database.h"

namespace sf::store {

/// Gets the keys above `after` and up to `last`. Returns whether to go on.
using VisitKeyRange =
    std::function<Result<bool>(const std::string& after, const std::string& last)>;

/// Divides a table into ranges of a few thousand rows, so that a search without an index takes many
/// short statements, and none reaches its time limit. `column` has UUIDs, and begins the primary
/// key.
Result<void> ForEachKeyRange(Database& database, std::string_view table, std::string_view column,
                             const VisitKeyRange& visit);

}  // namespace sf::store
