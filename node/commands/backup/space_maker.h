// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <optional>
#include <set>

#include "node/commands/backup/folder.h"
#include "node/commands/backup/verification.h"

namespace sf {

/// Whether the timer may delete this backup at the time `now`.
bool HasExpired(const BackupContents& backup, std::time_t now, std::int64_t keep_days);

/// Deletes the timer's expired backups before the new one is complete, if the destination is full.
/// The newest complete and undamaged backup stays, and so does the last snapshot of each instance.
///
/// Thread: one at a time. The caller holds the lock of the directory.
class SpaceMaker {
 public:
  /// Without `keep_days`, nothing expires.
  SpaceMaker(const BackupFolder& folder, const DamagedFiles& damaged,
             std::optional<std::int64_t> keep_days)
      : folder_(folder), damaged_(damaged), keep_days_(keep_days) {}

  /// The files of this unfinished backup stay, and it tells which instances exist.
  void Protect(const BackupContents& current);

  /// While `write` fails for lack of space, deletes the oldest expired backup and repeats it.
  auto Run(const auto& write) -> decltype(write()) {
    for (;;) {
      auto result = write();
      if (result || result.error().code != Code::kNoCapacity) return result;
      if (!TRY(DeleteOldest())) return result;
    }
  }

 private:
  /// Returns false if no backup may go.
  Result<bool> DeleteOldest();

  const BackupFolder& folder_;
  const DamagedFiles& damaged_;
  const std::optional<std::int64_t> keep_days_;
  const BackupContents* current_ = nullptr;
  std::optional<BackupCatalog> catalog_;      ///< It is read when it is first needed.
  std::set<std::filesystem::path> given_up_;  ///< Some of these stay for a last snapshot.
};

}  // namespace sf
