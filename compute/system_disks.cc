// SPDX-License-Identifier: Apache-2.0
#include "compute/system_disks.h"

#include <fmt/ranges.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

namespace sf::compute {

std::string DescribeFullSystemDisks() {
  constexpr std::uint64_t kEnoughBytes = 1 << 30;
  constexpr std::uint64_t kEnoughInodes = 10'000;
  // A twentieth is enough on a small file system. btrfs has no limit for inodes, and reports 0.
  const auto is_low = [](std::uint64_t free, std::uint64_t total, std::uint64_t enough) {
    return free < std::min(enough, total / 20);
  };
  std::set<dev_t> devices;
  std::vector<std::string> shortages;
  for (const char* const path : {"/", "/var", "/var/log"}) {
    struct stat directory = {};
    struct statvfs disk = {};
    if (::stat(path, &directory) != 0 || !devices.insert(directory.st_dev).second ||
        ::statvfs(path, &disk) != 0)
      continue;
    const std::uint64_t free_bytes = disk.f_bavail * disk.f_frsize;
    if (is_low(free_bytes, disk.f_blocks * disk.f_frsize, kEnoughBytes))
      shortages.push_back(fmt::format("{} has {} MB free", path, free_bytes >> 20));
    if (is_low(disk.f_favail, disk.f_files, kEnoughInodes))
      shortages.push_back(fmt::format("{} has {} free inodes", path, disk.f_favail));
  }
  return fmt::to_string(fmt::join(shortages, ", "));
}

}  // namespace sf::compute
