// SPDX-License-Identifier: Apache-2.0
#include "node/base/file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "node/base/text_encoding.h"

namespace sf {
namespace {

/// Makes changes of the names in `directory` survive a power failure.
Result<void> SyncDirectory(const std::filesystem::path& directory) {
  const std::filesystem::path path = directory.empty() ? "." : directory;
  const FileDescriptor opened(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // Some network file systems cannot flush a directory, and say so by EINVAL.
  if (opened.get() >= 0 && (::fsync(opened.get()) == 0 || errno == EINVAL)) return {};
  return FailErrno("write", path);
}

/// A file that has vanished meanwhile needs no flush.
Result<void> SyncContent(const std::filesystem::path& path) {
  std::error_code gone;
  const auto status = std::filesystem::symlink_status(path, gone);
  if (std::filesystem::is_directory(status)) {
    for (const auto& entry : ListFolder(path)) TRY(SyncContent(entry));
    return SyncDirectory(path);
  }
  if (!std::filesystem::is_regular_file(status)) return {};
  auto file = File::OpenForReading(path);
  if (!file && file.error().code == Code::kNotFound) return {};
  return TRY(std::move(file)).Sync();
}

}  // namespace

Result<File> File::Create(const std::filesystem::path& path, Readable readable) {
  const auto mode = static_cast<mode_t>(readable);
  File file(::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, mode), path);
  if (file.descriptor() < 0) return FailErrno("create", path);
  if (::fchmod(file.descriptor(), mode) != 0) return FailErrno("chmod", path);
  return file;
}

Result<File> File::OpenForReading(const std::filesystem::path& path) {
  File file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK), path);
  if (file.descriptor() < 0) return FailErrno("open", path);
  return file;
}

Result<File> File::OpenForWriting(const std::filesystem::path& path) {
  File file(::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW), path);
  if (file.descriptor() < 0) return FailErrno("open", path);
  return file;
}

Result<File> File::Again() const {
  const int copy = ::fcntl(descriptor(), F_DUPFD_CLOEXEC, 0);
  if (copy < 0) return FailErrno("open", path_);
  return File(copy, path_);
}

Result<std::uint64_t> File::Size() const {
  struct stat status = {};
  if (::fstat(descriptor(), &status) != 0) return FailErrno("stat", path_);
  return static_cast<std::uint64_t>(status.st_size);
}

Result<std::string> File::ReadAt(std::uint64_t offset, std::size_t count) const {
  std::string bytes(count, '\0');
  std::size_t done = 0;
  while (done < count) {
    const ssize_t got =
        ::pread(descriptor(), bytes.data() + done, count - done, static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return FailErrno("read", path_);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  bytes.resize(done);
  return bytes;
}

Result<void> File::WriteAt(std::uint64_t offset, std::string_view bytes) {
  const std::uint64_t begin = offset;
  while (!bytes.empty()) {
    const ssize_t put =
        ::pwrite(descriptor(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return FailErrno("write", path_);
    bytes.remove_prefix(static_cast<std::size_t>(put));
    offset += static_cast<std::uint64_t>(put);
  }
  return LimitUnwritten(begin, offset);
}

// At each step of the offset, this waits for the previous step and starts the last one. So at most
// two steps are unwritten, also if the file has holes, or is opened anew for each piece.
Result<void> File::LimitUnwritten(std::uint64_t begin, std::uint64_t end) {
  constexpr std::uint64_t kStepBytes = 4 << 20;
  const std::uint64_t previous = std::exchange(last_write_end_, end).value_or(begin);
  if (previous / kStepBytes == end / kStepBytes) return {};
#ifdef __linux__
  // The kernel reports a failed write only once, so Sync() would not repeat it.
  const unsigned flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
  if (::sync_file_range(descriptor(), 0, 0, flags) != 0 && errno != ENOSYS && errno != ESPIPE)
    return FailErrno("write", path_);
#endif
  return {};
}

Result<void> File::Resize(std::uint64_t size) {
  if (::ftruncate(descriptor(), static_cast<off_t>(size)) != 0) return FailErrno("resize", path_);
  return {};
}

Result<void> File::Sync() {
  if (::fsync(descriptor()) != 0) return FailErrno("write", path_);
  return {};
}

std::unexpected<Error> FailErrno(std::string_view verb, const std::filesystem::path& path) {
  const int error = errno;
  const bool full = error == ENOSPC || error == EDQUOT || error == EFBIG;
  const Code code = full ? Code::kNoCapacity : error == ENOENT ? Code::kNotFound : Code::kInternal;
  return Fail(code, "cannot {} {}: {}", verb, path.string(),
              std::generic_category().message(error));
}

Result<std::string> ReadWhole(const std::filesystem::path& path, std::size_t limit) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status = {};
  if (file.get() < 0 || ::fstat(file.get(), &status) != 0) return FailErrno("read", path);
  std::string text;
  text.reserve(std::min(limit, static_cast<std::size_t>(status.st_size)));
  std::array<char, 1 << 14> piece;
  while (text.size() <= limit) {
    const ssize_t got = ::read(file.get(), piece.data(), piece.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return FailErrno("read", path);
    if (got == 0) return text;
    text.append(piece.data(), static_cast<std::size_t>(got));
  }
  return Fail(Code::kTooLarge, "{} is larger than {} bytes", path.string(), limit);
}

Result<std::string> ReadSecret(const std::filesystem::path& path, std::size_t limit) {
  using std::filesystem::perms;
  auto text = ReadWhole(path, limit);
  if (!text) {
    text.error().code = Code::kInvalid;
    return text;
  }
  std::error_code failure;  // If this fails, the permissions are unknown, which is refused as well.
  const perms given = std::filesystem::status(path, failure).permissions();
  if ((given & (perms::group_all | perms::others_all)) != perms::none) {
    return Fail(Code::kInvalid, "{} is accessible by other users: run chmod 600 on it",
                path.string());
  }
  return text;
}

Result<void> WriteWhole(const std::filesystem::path& path,
                        const std::function<Result<void>(File&)>& fill, Readable readable,
                        Durability durability) {
  std::filesystem::path partial = path;
  partial += ".partial";
  const auto write = [&]() -> Result<void> {
    File file = TRY(File::Create(partial, readable));
    TRY(fill(file));
    if (durability == Durability::kLasting) TRY(file.Sync());
    return ReplaceFile(partial, path, Durability::kOrdinary);
  };
  Result<void> written = write();
  if (!written) {
    ::unlink(partial.c_str());
    return written;
  }
  return durability == Durability::kLasting ? SyncDirectory(path.parent_path()) : Result<void>{};
}

Result<void> WriteWhole(const std::filesystem::path& path, std::string_view bytes,
                        Readable readable, Durability durability) {
  const auto write = [&](File& file) { return file.WriteAt(0, bytes); };
  return WriteWhole(path, write, readable, durability);
}

Result<void> FlushToDisk(const std::filesystem::path& path) {
  TRY(SyncContent(path));
  return SyncDirectory(path.parent_path());
}

Result<void> ReplaceFile(const std::filesystem::path& from, const std::filesystem::path& to,
                         Durability durability) {
  if (durability == Durability::kLasting) TRY(SyncContent(from));
  if (::rename(from.c_str(), to.c_str()) != 0) return FailErrno("rename a file to", to);
  return durability == Durability::kLasting ? SyncDirectory(to.parent_path()) : Result<void>();
}

Result<void> PublishFile(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (::chmod(from.c_str(), 0644) != 0) return FailErrno("chmod", from);
  return ReplaceFile(from, to, Durability::kLasting);
}

bool Exists(const std::filesystem::path& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

std::vector<std::filesystem::path> ListFolder(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    entries.push_back(entry->path());
  }
  std::ranges::sort(entries);
  return entries;
}

Result<void> MakeFolder(const std::filesystem::path& folder, Readable readable) {
  const auto mode = std::filesystem::perms(readable == Readable::kByAll ? 0711 : 0700);
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error)
    return Fail(Code::kInternal, "cannot create directory {}: {}", folder.string(),
                error.message());
  std::filesystem::permissions(folder, mode, error);
  if (!error) return {};
  return Fail(Code::kInternal, "cannot chmod {}: {}", folder.string(), error.message());
}

Result<void> RemoveAll(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (!error) return {};
  return Fail(Code::kInternal, "cannot remove {}: {}", path.string(), error.message());
}

Result<std::string> ReadTextFile(const std::filesystem::path& path) {
  return WithUnixLineEnds(TRY(ToUtf8(TRY(ReadWhole(path)), path.native())));
}

}  // namespace sf
