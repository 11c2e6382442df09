// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <ctime>
#include <filesystem>
#include <vector>

#include "node/base/published.h"
#include "node/base/result.h"

namespace sf {

/// Counts the starts of the daemon that followed a crash or a power cut. A file lists those since
/// the last clean stop. That stop removes the file, which also works on a full disk.
///
/// Thread: loop, unless noted.
class UncleanStarts {
 public:
  explicit UncleanStarts(const std::filesystem::path& storage)
      : path_(storage / "unclean_starts") {}

  Result<void> NoteStart(std::time_t now = std::time(nullptr));
  Result<void> NoteCleanStop() const;

  /// Thread: any.
  std::size_t CountWithinDay(std::time_t now = std::time(nullptr)) const;

 private:
  const std::filesystem::path path_;
  Published<std::vector<std::time_t>> times_;
};

}  // namespace sf
