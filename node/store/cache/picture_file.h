// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "node/base/result.h"
#include "node/store/cache/picture.h"

namespace sf::store {

/// Keeps the cached rows on this node's disk (mode 0600). It appends their changes, and rewrites
/// the file when these have outgrown the rest. So it writes about twice the size of the changes.
///
/// Thread: any that may block; one call at a time.
class PictureFile {
 public:
  explicit PictureFile(const std::filesystem::path& folder);

  /// Returns when `picture` is on the disk. Does nothing if its `changes` are those of the last
  /// call, or if it was only recalled.
  Result<void> Save(const Picture& picture);

 private:
  Result<void> Rewrite(const Picture& picture);

  const std::filesystem::path path_;
  std::optional<Picture> saved_;
  std::uint64_t whole_bytes_ = 0;
  std::uint64_t appended_bytes_ = 0;
};

/// Reads that file. Returns an empty picture if there is none, or if it is damaged, which is
/// logged.
Picture RecallPicture(const std::filesystem::path& folder);

}  // namespace sf::store
