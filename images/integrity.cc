// SPDX-License-Identifier: Apache-2.0
#include "images/integrity.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <system_error>

#include "images/digest.h"
#include "images/image_index.h"

namespace sf::images {
namespace {

namespace fs = std::filesystem;

/// Empty if there is none.
std::string RecordedDigest(const fs::path& path) {
  if (!path.has_extension()) return path.filename();
  return ImageIndex(path.parent_path()).ReadFileDigest(path.stem());
}

Result<void> SetMark(const File& file, const fs::path& path, bool damaged) {
  constexpr mode_t kMark = S_ISVTX;
  struct stat status = {};
  if (::fstat(file.descriptor(), &status) != 0) return FailErrno("stat", path);
  const mode_t mode = damaged ? status.st_mode | kMark : status.st_mode & ~kMark;
  if (mode == status.st_mode) return {};
  const char* const verb = damaged ? "mark the damaged file" : "unmark";
  if (::fchmod(file.descriptor(), mode) != 0) return FailErrno(verb, path);
  // Some file systems ignore modes. Without its mark, a damaged file would pass as good.
  if (::fstat(file.descriptor(), &status) != 0 || status.st_mode != mode)
    return Fail(Code::kInternal, "cannot {} {}: its file system ignores the mode", verb,
                path.string());
  AnnounceChange(path);
  return {};
}

/// Sorted. A node may have many thousands, so `is_wanted` drops most before any other work.
std::vector<fs::path> BlobsAndImages(const fs::path& storage,
                                     const std::function<bool(const fs::path&)>& is_wanted) {
  std::vector<fs::path> files;
  for (const bool blobs : {true, false}) {
    std::error_code error;
    for (fs::directory_iterator entry(storage / (blobs ? "blobs" : "images"), error), end;
         !error && entry != end; entry.increment(error)) {
      const fs::path& path = entry->path();
      if (is_wanted(path) &&
          (blobs ? IsSha256(path.filename().native()) : path.extension() == ".qcow2"))
        files.push_back(path);
    }
  }
  std::ranges::sort(files);
  return files;
}

}  // namespace

Result<std::string> Sha256FromDisk(const File& file, const OnRead& on_read) {
  constexpr std::size_t kReadSize = 128 << 10;
  constexpr std::uint64_t kWindow = 8 << 20;
  const auto advise = [&file](int advice, std::uint64_t at = 0, std::uint64_t bytes = 0) {
    (void)::posix_fadvise(file.descriptor(), static_cast<off_t>(at), static_cast<off_t>(bytes),
                          advice);
  };
  advise(POSIX_FADV_DONTNEED);
  advise(POSIX_FADV_SEQUENTIAL);
  Digest digest(DigestKind::kSha256);
  for (std::uint64_t at = 0;;) {
    const auto piece = file.ReadAt(at, kReadSize);
    if (!piece) return Fail(Code::kCorrupt, "{}", piece.error().message);
    if (piece->empty()) return digest.Finish();
    digest.Update(*piece);
    at += piece->size();
    // A large file must not push all others out of the page cache.
    if (at % kWindow == 0) advise(POSIX_FADV_DONTNEED, at - kWindow, kWindow);
    if (on_read) TRY(on_read(piece->size()));
  }
}

Result<bool> VerifyFile(const fs::path& path, const OnRead& on_read) {
  const File file = TRY(File::OpenForReading(path));
  if (RecordedDigest(path).empty()) return !IsDamaged(path);
  const auto found = Sha256FromDisk(file, on_read);
  if (!found && found.error().code != Code::kCorrupt) return std::unexpected(found.error());
  // The record is read again, because a new image is in place before its record is.
  TRY(SetMark(file, path, !found || *found != RecordedDigest(path)));
  return !IsDamaged(path);
}

bool IsDamaged(const fs::path& path) {
  struct stat status = {};
  return ::stat(path.c_str(), &status) == 0 && (status.st_mode & S_ISVTX) != 0;
}

Result<void> MarkDamaged(const File& file, const fs::path& path) {
  return SetMark(file, path, /*damaged=*/true);
}

void AnnounceChange(const fs::path& path) {
  std::error_code ignored;
  fs::last_write_time(path.parent_path(), fs::file_time_type::clock::now(), ignored);
}

std::vector<fs::path> FilesToVerify(const fs::path& storage) {
  auto files = BlobsAndImages(storage, [](const fs::path&) { return true; });
  std::erase_if(files, [&](const fs::path& path) {
    std::error_code no_blob;
    return path.has_extension() &&
           fs::equivalent(path, storage / "blobs" / RecordedDigest(path), no_blob);
  });
  return files;
}

std::vector<fs::path> DamagedFiles(const fs::path& storage) {
  return BlobsAndImages(storage, IsDamaged);
}

std::uint64_t TotalBytes(const std::vector<fs::path>& files) {
  std::uint64_t total = 0;
  for (const fs::path& path : files) {
    std::error_code gone;
    const std::uintmax_t bytes = fs::file_size(path, gone);
    if (!gone) total += bytes;
  }
  return total;
}

}  // namespace sf::images
