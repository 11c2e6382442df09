// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <vector>

#include "node/base/result.h"
#include "node/cli/files/tree_writer.h"

namespace sf::cli {

/// Describes a file or folder that comes from a guest. Both paths are relative and normalized.
struct Arrival {
  std::filesystem::path packed;       ///< This is its path in the archive.
  std::filesystem::path destination;  ///< This is its path below the working folder.
  TreeWriter::Options options = {};
  /// The guest knows it by these absolute paths. The last one passes no link.
  std::vector<std::filesystem::path> roots = {};
};

/// Returns kInvalid if Unpack() could not write `destination`, or would have to follow or replace a
/// link.
Result<void> CheckDestination(const std::filesystem::path& destination);

/// Unpacks an untrusted tar archive.
///
/// New files, folders and links arrive with their times, and with their modes less the umask.
/// Owners and setuid bits are dropped, and folders stay writable. No link is followed. Devices,
/// entries and links that leave the path, and what cp would refuse are left out; the error names
/// the first of them. Returns kNotFound if the archive is empty.
Result<void> Unpack(int archive, const Arrival& arrival);

}  // namespace sf::cli
