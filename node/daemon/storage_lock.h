// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <utility>

#include "node/base/result.h"

namespace sf {

/// Ensures that only one daemon uses a STORAGE_PATH. A second one that was started by mistake would
/// remove the first one's downloads as leftovers of a crash. However the process ends, the kernel
/// releases the lock.
class StorageLock {
 public:
  /// kConflict if another process has it.
  static Result<StorageLock> Take(const std::filesystem::path& storage);

  StorageLock(StorageLock&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  StorageLock& operator=(StorageLock&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~StorageLock();

 private:
  explicit StorageLock(int descriptor) : descriptor_(descriptor) {}

  int descriptor_;
};

}  // namespace sf
