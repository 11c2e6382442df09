// SPDX-License-Identifier: Apache-2.0
#include "compute/btrfs.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>

#include <optional>

#include "node/base/file.h"

namespace sf::compute {
namespace {

std::optional<int> BtrfsAttributes(const FileDescriptor& file) {
  struct statfs system = {};
  int attributes = 0;
  if (::fstatfs(file.get(), &system) != 0 || system.f_type != BTRFS_SUPER_MAGIC ||
      ::ioctl(file.get(), FS_IOC_GETFLAGS, &attributes) != 0)
    return std::nullopt;
  return attributes;
}

}  // namespace

bool NeedsNoCow(const std::filesystem::path& path) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const auto attributes = BtrfsAttributes(file);
  return attributes && (*attributes & FS_NOCOW_FL) == 0;
}

Result<void> SetNoCow(const std::filesystem::path& directory) {
  const FileDescriptor file(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto attributes = BtrfsAttributes(file);
  if (!attributes || (*attributes & FS_NOCOW_FL) != 0) return {};
  // btrfs refuses NOCOW while an attribute for compression is set.
  const int plain = *attributes & ~(FS_COMPR_FL | FS_NOCOMP_FL);
  for (int wanted : {plain, plain | FS_NOCOW_FL}) {
    if (::ioctl(file.get(), FS_IOC_SETFLAGS, &wanted) != 0)
      return FailErrno("set NOCOW on", directory);
  }
  return {};
}

}  // namespace sf::compute
