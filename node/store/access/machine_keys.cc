// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/machine_keys.h"

namespace sf::store {

Result<void> MarkMachineKey(Database& database, const std::string& key_name, const NodeId& node) {
  TRY(database.Execute(
      "UPDATE namespace_keys SET made_on = ? WHERE namespace = 'system' AND name = ?", node,
      key_name));
  return {};
}

// An older release deletes a node without setting `orphaned`.
Result<MachineKeys> ReadMachineKeys(Database& database) {
  const auto rows = TRY(database.Query(
      "SELECT name, made_on FROM namespace_keys WHERE namespace = 'system' AND (made_on IS NULL"
      " OR orphaned OR made_on IN (SELECT name FROM nodes WHERE state = 'deleted')) ORDER BY "
      "name"));
  MachineKeys keys;
  for (const Row& row : rows) (row.IsNull(1) ? keys.unknown : keys.orphaned).push_back(row.Text(0));
  return keys;
}

}  // namespace sf::store
