// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/stat.h>

#include <ctime>
#include <filesystem>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "node/cli/files/copy_rules.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/files/replaced_files.h"

namespace sf::cli {

/// Writes files, folders and links below the working folder. It follows no link.
class TreeWriter {
 public:
  struct Options {
    /// Unlike cp, a job replaces what an earlier one may have left: read-only files, and links of
    /// both kinds. Its new files keep their hard links.
    bool is_from_job = true;
    /// The guest got these files of the working folder, so only its changes are written. If a file
    /// has changed on both sides, that of the guest gets another name.
    const FileTree* sent = nullptr;
    /// It gets each file that is replaced by one that ends with a zero.
    ReplacedFiles* replaced = nullptr;
  };

  struct Entry {
    std::filesystem::path path;  ///< It is relative and normalized.
    FileFacts facts;             ///< A file has no digest yet.
    timespec modified = {.tv_sec = 0, .tv_nsec = UTIME_OMIT};
    ByteSource content = {};
    std::filesystem::path same_file = {};  ///< A new file may be a hard link to this one.
  };

  explicit TreeWriter(Options options);

  Result<void> Add(Entry entry);
  /// Adds a file that has the content of the earlier entry `first`.
  Result<void> AddHardLink(Entry entry, const std::filesystem::path& first);
  /// Gives new folders their times. Fails if something has changed on both sides.
  Result<void> Finish();

  /// Returns the facts with which the guest got `path`. They have no type if it did not.
  FileFacts Sent(const std::filesystem::path& path) const;

 private:
  /// After a conflict, `path` differs from that of the entry.
  struct Place {
    std::filesystem::path path;
    Occupant occupant;
  };

  Result<Place> Enter(const std::filesystem::path& folder);
  Result<void> AddIfChanged(Entry entry);
  Result<void> Put(const Entry& entry);
  Result<void> PutBeside(const Entry& entry, const std::filesystem::path& local,
                         const Occupant& folder);
  Result<void> PutAt(const Entry& entry, const Place& target, const Occupant& folder);
  /// Returns where the file has landed.
  Result<std::filesystem::path> WriteFile(const Entry& entry, const Place& target,
                                          CopyAction action);
  void NoteConflict(const std::filesystem::path& local, const std::filesystem::path& from_guest);
  Result<void> PassOnMode(const Entry& entry);
  bool IsAsSent(const std::filesystem::path& path) const;

  const Options options_;
  const unsigned umask_;
  std::map<std::string, Place> folders_;  ///< These are known to be no links.
  /// Maps each file that has arrived to its local path, which is empty if it was unchanged.
  std::map<std::string, std::string> files_;
  std::vector<std::pair<std::filesystem::path, timespec>> folder_times_;
  bool has_conflicts_ = false;
};

}  // namespace sf::cli
