// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/result.h"
#include "node/cluster/backup_file.h"
#include "node/commands/backup/contents.h"
#include "node/daemon/storage_lock.h"
#include "node/model/artifact.h"
#include "node/options/config.h"
#include "node/options/config_file.h"

namespace sf {

bool IsSha256(std::string_view text);

struct SavedFile {
  std::filesystem::path path;
  std::string sha256;  ///< The file should have this digest.
};

/// The folder of `sf-node backup --to`:
///
///     cluster.json                the cluster's id, and its shared options
///     ID-TIME.backup              the database, once for each run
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
  Result<std::filesystem::path> Finish(const BackupHead& head) const;
  /// Deletes the backups of other runs, and the files that only they need. Returns their number.
  Result<std::size_t> Prune(const std::filesystem::path& backup,
                            const std::vector<NeededFile>& needed) const;

  std::filesystem::path PathOf(const Blob& blob, const std::string& file_sha256) const;
  /// Reads no file.
  std::optional<SavedFile> Find(const Blob& blob) const;
  /// These two also accept a folder that an operator has filled with daily backups.
  Result<std::filesystem::path> NewestBackup() const;
  OptionTexts Options(const std::string& cluster_id) const;

  const std::filesystem::path& root() const { return root_; }

 private:
  Result<void> CheckBelongsTo(const std::string& cluster_id) const;

  std::filesystem::path root_;
};

}  // namespace sf
