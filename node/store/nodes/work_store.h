// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// An operation in progress on one node.
struct Work {
  std::string object;  ///< "instance/UUID", "artifact/UUID/NODE", "blob/UUID/NODE" or "role/NAME"
  NodeId node;
  std::int64_t pid = 0;   ///< of its sf-node; 0: not known
  std::string operation;  ///< build, delete, fetch, copy or serve
  double since = 0;       ///< seconds since the epoch, by the database's clock
};

/// Lists the operations in progress, as they follow from the rows. These are no locks: nodes change
/// the state of a row by compare-and-set, and that decides which of them does the work.
///
/// Thread: HTTP or worker (blocks).
class WorkStore {
 public:
  explicit WorkStore(Database& database) : database_(database) {}

  Result<std::vector<Work>> List() const;  ///< by object

 private:
  Database& database_;
};

}  // namespace sf::store
