// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "node/base/id.h"

namespace sf {

/// Whether the node keeps or erases the disks when an owner deletes or replaces an instance.
enum class OldDisks : bool { kKeep, kPurge };

inline OldDisks PurgeIf(bool purge) { return purge ? OldDisks::kPurge : OldDisks::kKeep; }

/// The disks of a deleted or replaced instance, which its node keeps for UNDO_TIME. Times are
/// seconds since the epoch, by the database's clock.
struct KeptDisks {
  InstanceId uuid = {};  ///< of the instance that had them
  NamespaceId name_space = {};
  NodeId node = {};
  InstanceId lineage = {};
  std::string name = {};  ///< such as deleted-20270108-141503
  double lived_s = 0;     ///< for how long they were in use
  double kept_at = 0;
  double kept_until = 0;
  std::int64_t seconds_left = 0;
  bool is_lab_deleted = false;  ///< Its lab was deleted as a whole, or has expired.
  // These describe that instance.
  std::string instance_name = {};
  std::int64_t disk_gb = 0;
  std::string lab_file = {};  ///< empty: it belonged to none
};

}  // namespace sf
