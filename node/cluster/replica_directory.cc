// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/replica_directory.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>

#include <cerrno>

#include "node/base/file.h"

namespace sf {

Result<void> MakeRenamesDurable(const std::filesystem::path& data_directory) {
  // A full transfer would inherit the attribute of the parent, and flush for each of its files.
  const std::filesystem::path tables = data_directory / "shakenfist";
  const FileDescriptor file(::open(tables.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  int attributes = 0;
  if (::ioctl(file.get(), FS_IOC_GETFLAGS, &attributes) != 0 || (attributes & FS_DIRSYNC_FL) != 0)
    return {};
  attributes |= FS_DIRSYNC_FL;
  if (::ioctl(file.get(), FS_IOC_SETFLAGS, &attributes) == 0 || errno == EOPNOTSUPP) return {};
  return FailErrno("set DIRSYNC on", tables);
}

}  // namespace sf
