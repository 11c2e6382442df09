// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf {

/// The users that may read a file that we write, independent of the umask. QEMU runs as another
/// user, so all users may read the files that it needs.
enum class Readable { kByOwner = 0600, kByAll = 0644 };

/// kLasting: survives a power failure, but has to wait for the disk.
enum class Durability { kOrdinary, kLasting };

/// An open regular file. Its descriptor is closed with this object.
///
/// Errors name the path; kNoCapacity if the disk is full. Thread: any, one at a time.
class File {
 public:
  static Result<File> Create(const std::filesystem::path& path,
                             Readable readable = Readable::kByAll);
  static Result<File> OpenForReading(const std::filesystem::path& path);  ///< kNotFound
  static Result<File> OpenForWriting(const std::filesystem::path& path);  ///< kNotFound

  /// The same open file, with a descriptor of its own.
  Result<File> Again() const;

  int descriptor() const { return descriptor_.get(); }
  Result<std::uint64_t> Size() const;
  /// Up to `count` bytes at `offset`; fewer only where the file ends.
  Result<std::string> ReadAt(std::uint64_t offset, std::size_t count) const;
  /// On Linux, this keeps pace with the disk. Otherwise, a large file would pile up in memory, and
  /// each flush on that disk, such as a commit of the database, would wait for it.
  Result<void> WriteAt(std::uint64_t offset, std::string_view bytes);
  Result<void> Resize(std::uint64_t size);
  Result<void> Sync();

 private:
  File(int descriptor, std::filesystem::path path)
      : descriptor_(descriptor), path_(std::move(path)) {}

  Result<void> LimitUnwritten(std::uint64_t begin, std::uint64_t end);

  FileDescriptor descriptor_;
  std::filesystem::path path_;
  std::optional<std::uint64_t> last_write_end_;
};

/// The Error for errno: "cannot <verb> <path>: <reason>".
std::unexpected<Error> FailErrno(std::string_view verb, const std::filesystem::path& path);

/// Reads a whole file of any kind, such as a link, a pipe or a file in /proc. kNotFound; kTooLarge
/// if it has more than `limit` bytes.
Result<std::string> ReadWhole(const std::filesystem::path& path, std::size_t limit = 1 << 20);

/// ReadWhole() for a secret that an operator has stored. Each error is kInvalid. It is also an
/// error if anybody except the owner has access to the file.
Result<std::string> ReadSecret(const std::filesystem::path& path, std::size_t limit = 1 << 20);

/// Writes a file beside `path` and renames it, so that readers see either the old or the new file.
/// `fill` writes the content.
Result<void> WriteWhole(const std::filesystem::path& path,
                        const std::function<Result<void>(File&)>& fill, Readable readable,
                        Durability durability);
Result<void> WriteWhole(const std::filesystem::path& path, std::string_view bytes,
                        Readable readable, Durability durability);

/// Makes a file, or a directory with all its content, survive a power failure under its name. Links
/// are not followed.
Result<void> FlushToDisk(const std::filesystem::path& path);

/// Replaces `to` by the file or directory `from`. Readers see one or the other.
Result<void> ReplaceFile(const std::filesystem::path& from, const std::filesystem::path& to,
                         Durability durability);

/// ReplaceFile() for a file that another program may have made: readable by all, and lasting.
Result<void> PublishFile(const std::filesystem::path& from, const std::filesystem::path& to);

/// False also if that cannot be found out.
bool Exists(const std::filesystem::path& path);

/// The entries of a folder, sorted. None if it cannot be read.
std::vector<std::filesystem::path> ListFolder(const std::filesystem::path& folder);

/// Creates a folder with its parents. With kByAll, other users may pass through it, but not list
/// it.
Result<void> MakeFolder(const std::filesystem::path& folder, Readable readable);

/// Removes a file, or a folder with its content. It need not exist.
Result<void> RemoveAll(const std::filesystem::path& path);

/// Reads a text that a person may have saved with any editor or shell: see ToUtf8(). Each line ends
/// with "\n" alone.
Result<std::string> ReadTextFile(const std::filesystem::path& path);

}  // namespace sf
