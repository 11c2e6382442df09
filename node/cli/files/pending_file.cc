// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/pending_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "node/base/file.h"
#include "node/cli/files/copy_rules.h"
#include "node/cli/ssh/program.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;

/// NFS reports a full disk only when a descriptor is closed.
Result<void> CheckWritten(const FileDescriptor& file, const fs::path& path) {
  if (::close(::fcntl(file.get(), F_DUPFD_CLOEXEC, 0)) != 0) return FailErrno("write", path);
  return {};
}

}  // namespace

Result<PendingFile> PendingFile::Create(const fs::path& path, unsigned mode) {
  fs::path part = path.parent_path() / PartName();
  FileDescriptor file(::open(part.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (file.get() < 0) return FailErrno("write", path);
  return PendingFile(std::move(file), std::move(part), path);
}

PendingFile::~PendingFile() {
  if (file_.get() >= 0) ::unlink(part_.c_str());
}

Result<void> PendingFile::Append(std::string_view bytes) {
  if (!WriteAll(file_.get(), bytes)) return FailErrno("write", path_);
  return {};
}

Result<void> PendingFile::Commit() {
  TRY(CheckWritten(file_, path_));
  if (std::rename(part_.c_str(), path_.c_str()) != 0) {
    if (errno == EBUSY) return CommitInPlace();  // The file is a mount point, as in a container.
    return FailErrno("write", path_);
  }
  file_ = FileDescriptor();
  return {};
}

Result<void> PendingFile::CommitInPlace() {
  if (::lseek(file_.get(), 0, SEEK_SET) != 0) return FailErrno("read", part_);
  return OverwriteFile(path_, BytesOf(file_.get(), part_));
}

Result<void> OverwriteFile(const fs::path& path, const ByteSource& content) {
  const FileDescriptor file(
      ::open(path.c_str(), O_WRONLY | O_TRUNC | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC));
  if (file.get() < 0) return FailErrno("write", path);
  TRY(content([&](std::string_view bytes) -> Result<void> {
    if (!WriteAll(file.get(), bytes)) return FailErrno("write", path);
    return {};
  }));
  return CheckWritten(file, path);
}

}  // namespace sf::cli
