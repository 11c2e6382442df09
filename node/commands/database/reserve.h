// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <utility>

#include "node/base/result.h"

namespace sf {

/// A file that holds disk space for a replica. Its release lets the replica stop cleanly on a full
/// disk, or lets an operator delete something. It lies beside the data directory, so that full
/// transfers leave it out. A replica also works without it.
class DiskReserve {
 public:
  static constexpr std::uint64_t kBytes = 128 << 20;

  explicit DiskReserve(std::filesystem::path data_directory) : data_(std::move(data_directory)) {}

  std::filesystem::path path() const { return data_.string() + ".reserve"; }
  bool IsHeld() const;

  /// Creates the empty file for the owner of the data directory, who cannot create files there.
  /// Does nothing if the data directory is missing, or is a file system of its own.
  Result<void> Prepare() const;
  /// Allocates the space, if `kept_free` bytes remain and the file system can.
  void Hold(std::uint64_t kept_free) const;
  void Release() const;

 private:
  std::filesystem::path data_;
};

}  // namespace sf
