// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "node/base/result.h"

namespace sf::images {

/// Manages STORAGE_PATH/kept, which has the directories of deleted and replaced instances under
/// their UUIDs. One rename adds one or takes it out. Their images stay in the cache.
///
/// Thread: any (blocks), one at a time for each instance.
class KeptFiles {
 public:
  struct Contents {
    std::uint64_t bytes = 0;                      ///< The images do not count.
    std::set<std::filesystem::path> images = {};  ///< the backing files of the disks
  };

  explicit KeptFiles(const std::filesystem::path& storage) : root_(storage / "kept") {}

  std::filesystem::path PathOf(const std::string& uuid) const { return root_ / uuid; }
  std::set<std::string> List() const;
  /// Sums up all directories. Each is read only once, because its files no longer change.
  Contents Total() const;

  /// Moves `directory` here. It does not wait for the disk: after a power cut, the directory may be
  /// in its old place, from where the node moves it again.
  Result<void> Add(const std::filesystem::path& directory, const std::string& uuid) const;
  Result<void> MoveOut(const std::string& uuid, const std::filesystem::path& directory) const;
  Result<void> Remove(const std::string& uuid) const;

 private:
  const std::filesystem::path root_;
  mutable std::mutex mutex_;  ///< It guards measured_.
  mutable std::map<std::string, Contents> measured_;
};

/// Returns the backing files of the disks in the directory of an instance.
std::set<std::filesystem::path> BackingFilesIn(const std::filesystem::path& directory);

}  // namespace sf::images
