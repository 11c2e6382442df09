// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/reserve.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/daemon/storage_checks.h"

namespace sf {

bool DiskReserve::IsHeld() const {
  std::error_code error;
  return std::filesystem::file_size(path(), error) == kBytes;
}

Result<void> DiskReserve::Prepare() const {
  struct stat data = {};
  struct stat parent = {};
  if (::stat(data_.c_str(), &data) != 0 || ::stat(data_.parent_path().c_str(), &parent) != 0 ||
      data.st_dev != parent.st_dev) {
    return {};
  }
  if (!Exists(path())) TRY(File::Create(path(), Readable::kByOwner));
  if (::lchown(path().c_str(), data.st_uid, data.st_gid) != 0) return FailErrno("chown", path());
  return {};
}

void DiskReserve::Hold(std::uint64_t kept_free) const {
  if (!CheckReplicaDisk(data_, kept_free + kBytes)) return;
  auto file = File::OpenForWriting(path());
  if (file && ::fallocate(file->descriptor(), 0, 0, kBytes) != 0) (void)file->Resize(0);
}

void DiskReserve::Release() const {
  if (IsHeld() && ::truncate(path().c_str(), 0) == 0)
    log::Warn("the database has released its reserve of {} MB", kBytes >> 20);
}

}  // namespace sf
