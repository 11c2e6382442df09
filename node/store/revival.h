// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "node/base/result.h"
#include "node/store/store.h"

namespace sf::store {

Result<bool> HasTables(Database& database);

/// Prepares a restored database for a start on `store.self`, after all machines were lost. Deletes
/// all nodes, the secrets that they shared, and the members of groups. The other instances fail on
/// `store.self`, where they take no room until they are rebuilt. Returns their number. None of
/// their deadlines passes within a day.
///
/// No daemon may run. If it fails, restore the database again.
Result<std::size_t> ForgetMachines(Store& store);

}  // namespace sf::store
