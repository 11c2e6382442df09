// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/retention.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

namespace sf {
namespace {

struct SnapshotInBackup {
  const SavedImage* snapshot = nullptr;
  const BackupContents* backup = nullptr;
  bool is_intact = false;
  bool is_expired = false;

  /// A damaged snapshot is the last resort.
  auto Rank() const { return std::tuple(is_intact, snapshot->created_at, !is_expired); }
};

}  // namespace

Retention PlanRetention(const std::vector<BackupContents>& backups,
                        const std::vector<SavedInstance>& instances,
                        const std::function<bool(const BackupContents&)>& is_expired,
                        const std::function<bool(const Blob&)>& is_intact) {
  std::map<std::pair<std::string, std::string>, SnapshotInBackup> last_by_disk;
  for (const SavedInstance& instance : instances) {
    for (const std::string& device : instance.devices)
      last_by_disk[{instance.lineage, device}] = {};
  }
  Retention kept;
  for (const BackupContents& backup : backups) {
    for (const SavedImage& image : backup.images) {
      const auto last = last_by_disk.find({image.lineage, image.device});
      if (last == last_by_disk.end()) continue;
      const SnapshotInBackup found{&image, &backup, std::ranges::all_of(image.layers, is_intact),
                                   is_expired(backup)};
      if (last->second.snapshot == nullptr || found.Rank() > last->second.Rank())
        last->second = found;
    }
    if (is_expired(backup)) continue;
    kept.backups.insert(backup.path);
    for (const NeededFile& file : backup.files) kept.files.push_back(file.blob);
  }
  for (const auto& [disk, last] : last_by_disk) {
    if (!last.is_expired) continue;
    kept.backups.insert(last.backup->path);
    kept.files.insert(kept.files.end(), last.snapshot->layers.begin(), last.snapshot->layers.end());
    kept.last_snapshots.push_back(*last.snapshot);
  }
  return kept;
}

}  // namespace sf
