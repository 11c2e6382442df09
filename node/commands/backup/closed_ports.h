// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/commands/backup/backup_row.h"
#include "node/store/cache/picture.h"
#include "node/store/sql/database.h"

namespace sf {

/// Narrows the rows of a backup, so that they let only traffic pass that a newer cache allows, too:
/// through published ports, floating and routed addresses, and reach. An object that the cache
/// lacks stays as it is.
class ClosedPorts {
 public:
  /// `cache` must outlive this object.
  explicit ClosedPorts(const store::Picture& cache);

  /// Call it for each row, in the order of the backup. `schema` is that of the backup.
  void Narrow(BackupRow row, int schema);
  /// Frees the addresses that Narrow() has taken away. Their table comes first in a backup.
  Result<void> FreeAddresses(store::Database& database) const;

  /// Each is a text like "ports of instance team/web".
  const std::vector<std::string>& narrowed() const { return narrowed_; }

 private:
  void NarrowInterface(BackupRow row);
  void NarrowGroup(BackupRow row);
  void NarrowNetwork(BackupRow row);
  // These return whether they have changed the row.
  bool NarrowFloating(BackupRow row, const Interface& now);
  bool NarrowPublished(BackupRow row, const std::vector<PublishedPort>& now) const;
  bool NarrowRequest(BackupRow row, const Group& now);
  bool NarrowRouted(BackupRow row, const Network& now);

  const store::Picture& cache_;
  std::map<InterfaceId, const Interface*> interfaces_;
  std::map<NamespaceId, Reach>
      reaches_;  ///< The cache has that of a namespace only with a network.
  /// Older columns cannot hold sources and protocols. A restore closes ports that need them.
  bool holds_all_rules_ = true;
  std::map<std::string, std::string> new_marks_;  ///< by the group's UUID and the old MarkOf()
  std::vector<std::string> freed_;
  std::vector<std::string> narrowed_;
};

}  // namespace sf
