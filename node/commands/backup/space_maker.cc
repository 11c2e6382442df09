// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/space_maker.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "node/commands/backup/retention.h"

namespace sf {
namespace {

std::vector<SavedInstance> InstancesOfAll(const std::vector<BackupContents>& backups) {
  std::vector<SavedInstance> all;
  for (const BackupContents& backup : backups)
    all.insert(all.end(), backup.instances.begin(), backup.instances.end());
  return all;
}

}  // namespace

bool HasExpired(const BackupContents& backup, std::time_t now, std::int64_t keep_days) {
  return IsBackupOfTimer(backup.path) &&
         std::chrono::seconds(now - backup.taken_at) > std::chrono::days(keep_days);
}

void SpaceMaker::Protect(const BackupContents& current) {
  current_ = &current;
  given_up_.clear();  // Those that have stayed for a deleted instance can go now.
}

Result<bool> SpaceMaker::DeleteOldest() {
  if (!keep_days_) return false;
  const std::int64_t keep_days = *keep_days_;
  if (!catalog_) catalog_ = folder_.ReadCatalog();
  if (!catalog_->is_whole) return false;
  std::vector<BackupContents>& backups = catalog_->backups;
  const auto is_intact = [&](const Blob& blob) { return IsIntact(folder_, damaged_, blob); };
  auto best = std::ranges::find_if(backups, [&](const BackupContents& backup) {
    return std::ranges::all_of(backup.files, is_intact, &NeededFile::blob);
  });
  if (best == backups.end()) best = backups.begin();
  const auto oldest = std::find_if(backups.rbegin(), backups.rend(), [&](const auto& backup) {
    return backup.path != best->path && !given_up_.contains(backup.path) &&
           HasExpired(backup, std::time(nullptr), keep_days);
  });
  if (oldest == backups.rend()) return false;
  given_up_.insert(oldest->path);

  // Until the database is saved, any instance may still exist.
  Retention kept = PlanRetention(
      backups, current_ != nullptr ? current_->instances : InstancesOfAll(backups),
      [&](const BackupContents& backup) { return given_up_.contains(backup.path); }, is_intact);
  if (current_ != nullptr) {
    for (const NeededFile& file : current_->files) kept.files.push_back(file.blob);
  }
  if (TRY(folder_.Prune(kept)) > 0)
    fmt::print("Pruned to free disk space: {}\n", oldest->path.filename().string());
  std::erase_if(backups, [&](const auto& backup) { return !kept.backups.contains(backup.path); });
  return true;
}

}  // namespace sf
