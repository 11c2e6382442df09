// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <set>
#include <vector>

#include "node/commands/backup/contents.h"

namespace sf {

/// What stays in a backup directory when it is pruned.
struct Retention {
  std::set<std::filesystem::path> backups;
  std::vector<Blob> files;
  /// Only expired backups have these snapshots. Each stays, with the database that names it,
  /// because its disk still exists and has no newer one.
  std::vector<SavedImage> last_snapshots;
};

/// `backups` are all that the directory has, the newest first. `instances` are those that exist.
/// `is_intact` tells whether the directory has a good file of a blob.
Retention PlanRetention(const std::vector<BackupContents>& backups,
                        const std::vector<SavedInstance>& instances,
                        const std::function<bool(const BackupContents&)>& is_expired,
                        const std::function<bool(const Blob&)>& is_intact);

}  // namespace sf
