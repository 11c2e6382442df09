// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstddef>
#include <filesystem>

namespace sf::world {

/// A guest writes this to the first bytes of each of its disks.
struct Mark {
  std::size_t disk_set = 0;
  std::size_t disk = 0;
  std::size_t number = 0;  ///< It rises with each write to the set. 0: the disk is blank.
  auto operator<=>(const Mark&) const = default;
};

/// Returns what a guest would read from this qcow2 file, or from the files below it.
Mark ReadMark(const std::filesystem::path& disk);

/// Returns whether the write is acknowledged. It fails on a full disk.
bool WriteMark(const std::filesystem::path& disk, const Mark& mark);

}  // namespace sf::world
