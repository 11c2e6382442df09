// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ctime>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/result.h"
#include "node/cluster/backup_file.h"
#include "node/commands/backup/contents.h"
#include "node/commands/backup/retention.h"
#include "node/daemon/storage_lock.h"
#include "node/model/artifact.h"
#include "node/options/config.h"
#include "node/options/config_file.h"

namespace sf {

struct SavedFile {
  std::filesystem::path path;
  std::string sha256;  ///< The file should have this digest.
};

struct BackupCatalog {
  std::vector<BackupContents> backups;  ///< the newest first
  bool is_whole = true;                 ///< false if a backup is unreadable
};

bool IsBackupOfTimer(const std::filesystem::path& backup);
/// False for a backup that the operator has named.
bool IsBackupOfRun(const std::filesystem::path& backup);

/// The folder of `sf-node backup --to`:
///
///     cluster.json                the cluster's id, and its shared options
///     ID-TIME.backup              the database, once for each run
///     ID-timer-TIME.backup        the same, of a daily run
///     verified.json               the damaged files, and where the verification goes on
///     blobs/SHA256                a stored blob
///     images/SHA256.FILE_SHA256   the qcow2 that a node has made of a named image from a URL
///
/// A file gets its name when it is complete and on the disk, and the database gets it last.
class BackupFolder {
 public:
  explicit BackupFolder(std::filesystem::path root) : root_(std::move(root)) {}

  /// Makes the folder private and ready for one run, and removes what an interrupted run has left.
  /// kConflict, without a change, if it has another purpose, or belongs to another cluster.
  Result<StorageLock> Begin(const Config& config, const std::string& cluster_id) const;
  /// The database is written to this file first.
  std::filesystem::path Unfinished() const { return root_ / "database.partial"; }
  /// Makes Unfinished() the newest backup, and returns its path.
  Result<std::filesystem::path> Finish(const BackupHead& head, bool by_timer) const;
  /// Deletes all other backups of runs, and all other saved files. Returns their number.
  Result<std::size_t> Prune(const Retention& kept) const;

  std::filesystem::path PathOf(const Blob& blob, const std::string& file_sha256) const;
  /// Reads no file.
  std::optional<SavedFile> Find(const Blob& blob) const;
  /// Returns all saved blobs and images, sorted by path.
  std::vector<SavedFile> Files() const;
  /// Reads and checks each file *.backup, and prints the name of each that is unreadable.
  BackupCatalog ReadCatalog() const;
  /// Whether a run has begun here, and, unless `time` is 0, a backup from then or later is here.
  bool HasBackupSince(std::time_t time) const;
  /// These two also accept a folder that an operator has filled with daily backups.
  Result<std::filesystem::path> NewestBackup() const;
  OptionTexts Options(const std::string& cluster_id) const;

  const std::filesystem::path& root() const { return root_; }

 private:
  Result<void> CheckBelongsTo(const std::string& cluster_id) const;

  std::filesystem::path root_;
};

}  // namespace sf
