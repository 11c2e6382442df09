// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/store/sql/database.h"

// The keys of the namespace system that `setup` and `join` leave on their machines.
namespace sf::store {

Result<void> MarkMachineKey(Database& database, const std::string& key_name, const NodeId& node);

struct MachineKeys {
  std::vector<std::string> orphaned;  ///< Their nodes were deleted.
  std::vector<std::string> unknown;   ///< An older release has made them, and has not marked any.
};
Result<MachineKeys> ReadMachineKeys(Database& database);

}  // namespace sf::store
