// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Stores one advisory lock for each namespace, by which runs of `sf apply` take turns. It stops no
/// other call. `holder` is a UUID that the run has chosen.
///
/// Thread: HTTP or worker (blocks).
class ApplyLockStore {
 public:
  explicit ApplyLockStore(Database& database) : database_(database) {}

  /// Returns Reason::kLocked while another holder has the lock, and it has not expired.
  Result<void> Take(const NamespaceId& name_space, const std::string& holder);
  /// Also succeeds after the lock has expired, unless another holder has had it since. So a success
  /// proves that no other run has acted in between.
  Result<void> Renew(const NamespaceId& name_space, const std::string& holder);
  /// Does nothing if `holder` does not have the lock.
  Result<void> Release(const NamespaceId& name_space, const std::string& holder);

 private:
  Database& database_;
};

}  // namespace sf::store
