// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>

namespace sf::compute {

/// How full the file of a disk is. It has only what differs from the disk's image.
struct DiskFill {
  std::int64_t allocated_bytes = 0;  ///< on the node
  std::int64_t capacity_bytes = 0;   ///< as the guest sees the disk
};

/// Usage of an instance or a host since its start. `memory_bytes` is the present usage.
struct Usage {
  /// For a figure that could not be read.
  static constexpr double kUnknown = std::numeric_limits<double>::quiet_NaN();

  double cpu_seconds = kUnknown;  ///< of all processors together
  double memory_bytes = kUnknown;
  double read_bytes = kUnknown;     ///< from its disks
  double written_bytes = kUnknown;  ///< to them
  double received_bytes = kUnknown;
  double sent_bytes = kUnknown;
  /// This is the part of its memory that a guest cannot give to a new program, by its own report.
  /// `memory_bytes` also counts QEMU and the guest's caches.
  double guest_memory_bytes = kUnknown;
  std::map<std::string, DiskFill> disks = {};  ///< by device; empty if they could not be read
};

}  // namespace sf::compute
