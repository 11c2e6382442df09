// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"
#include "node/types/lab_deadline.h"

namespace sf::store {

struct LabFile {
  NamespaceId owner;
  std::string name;
};

/// The deadlines of lab files. node/store/lab_expiry.h deletes their objects.
///
/// Thread: HTTP or worker (blocks).
class LabDeadlineStore {
 public:
  LabDeadlineStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// With 0 seconds, the file has no deadline.
  Result<void> Set(const LabFile& file, std::int64_t seconds);
  Result<std::vector<LabDeadlineView>> List(const NamespaceId& owner) const;
  Result<void> RemoveAll(const NamespaceId& owner);

  /// Returns the files whose time is over, unless `sf apply` runs in their namespace.
  Result<std::vector<LabFile>> Due() const;
  /// Removes the deadline if the file is still due, and returns whether it was.
  Result<bool> RemoveIfDue(const LabFile& file);

 private:
  Database& database_;
  EventStore& events_;
};

}  // namespace sf::store
