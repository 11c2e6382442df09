// SPDX-License-Identifier: Apache-2.0
#include "images/file_stream.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>

#include "node/base/log.h"

namespace sf::images {
namespace {

// A header is an Extent, in the byte order of the cluster's architecture. The first one has the
// size of the file as its offset, and the last one is empty.
constexpr std::size_t kHeaderBytes = sizeof(Extent);
constexpr std::uint64_t kHoleFlag = std::uint64_t{1} << 63;
constexpr std::size_t kDigestDigits = 64;
constexpr std::uint64_t kChunkBytes = 256 << 10;

std::string HeaderOf(Extent extent) {
  const auto bytes = std::bit_cast<std::array<char, kHeaderBytes>>(extent);
  return {bytes.begin(), bytes.end()};
}

/// QEMU writes past the page cache, so a page that was read during such a write may be stale.
void DropCachedPages(const File& file) {
  (void)::posix_fadvise(file.descriptor(), 0, 0, POSIX_FADV_DONTNEED);
}

/// Returns the next offset of this kind, or `end` if there is none before that.
Result<std::uint64_t> SeekBefore(const File& file, std::uint64_t from, int kind,
                                 std::uint64_t end) {
  const off_t found = ::lseek(file.descriptor(), static_cast<off_t>(from), kind);
  if (found >= 0) return std::min(static_cast<std::uint64_t>(found), end);
  if (errno == ENXIO) return end;
  return FailErrno("find the holes of", "a disk");
}

/// QEMU holds a shared lock on one byte of a file while it may write, and looks for a lock on
/// another one before it begins to (block/file-posix.c).
Result<void> ExcludeWriters(const File& disk) {
  constexpr off_t kWrites = 101, kForbidsWrites = 201;
  struct flock lock = {};
  lock.l_type = F_RDLCK;
  lock.l_start = kForbidsWrites;
  lock.l_len = 1;
  if (::fcntl(disk.descriptor(), F_OFD_SETLK, &lock) != 0) return FailErrno("lock", "a disk");
  lock.l_type = F_WRLCK;
  lock.l_start = kWrites;
  if (::fcntl(disk.descriptor(), F_OFD_GETLK, &lock) != 0) return FailErrno("lock", "a disk");
  if (lock.l_type == F_UNLCK) return {};
  return Fail(Code::kUnavailable, "a QEMU still has the disk open");
}

}  // namespace

Result<FileSender> FileSender::Open(const std::filesystem::path& path) {
  FileSender sender;
  sender.file_ = std::make_shared<const File>(TRY(File::OpenForReading(path)));
  sender.size_ = TRY(sender.file_->Size());
  DropCachedPages(*sender.file_);
  return sender;
}

Result<FileSender> FileSender::Whole(const std::filesystem::path& path) {
  FileSender sender = TRY(Open(path));
  TRY(sender.Add({0, sender.size_}));
  return sender;
}

Result<FileSender> FileSender::Changes(const std::filesystem::path& overlay,
                                       std::string_view bitmap) {
  File guard = TRY(File::OpenForReading(overlay));
  TRY(ExcludeWriters(guard));
  FileSender sender = TRY(Open(overlay));
  sender.file_ = std::make_shared<const File>(std::move(guard));
  const auto changed = ChangedExtents(*sender.file_, bitmap);
  if (!changed)
    log::Info("a disk is sent whole path={} reason={}", overlay.string(), changed.error().message);
  for (const Extent extent : changed.value_or(std::vector{Extent{0, sender.size_}}))
    TRY(sender.Add(extent));
  return sender;
}

Result<void> FileSender::Add(Extent extent) {
  const std::uint64_t end = extent.offset + extent.bytes;
  for (std::uint64_t at = extent.offset; at < end;) {
    const std::uint64_t data = TRY(SeekBefore(*file_, at, SEEK_DATA, end));
    if (data > at) pieces_.push_back({{at, data - at}, /*is_hole=*/true});
    // A guest may just have discarded that data, and the next round finds the hole.
    at = data == end ? end : TRY(SeekBefore(*file_, data, SEEK_HOLE, end));
    if (at > data) pieces_.push_back({{data, at - data}, /*is_hole=*/false});
  }
  return {};
}

std::uint64_t FileSender::stream_bytes() const {
  std::uint64_t bytes = (pieces_.size() + 2) * kHeaderBytes + kDigestDigits;
  for (const Piece& piece : pieces_) bytes += piece.is_hole ? 0 : piece.extent.bytes;
  return bytes;
}

Result<void> FileSender::Send(const std::function<Result<void>(std::string_view)>& sink) const {
  Digest digest(DigestKind::kSha256);
  const auto send = [&](std::string_view bytes) {
    digest.Update(bytes);
    return sink(bytes);
  };
  TRY(send(HeaderOf({size_, 0})));
  for (const auto& [extent, is_hole] : pieces_) {
    TRY(send(HeaderOf({extent.offset, extent.bytes | (is_hole ? kHoleFlag : 0)})));
    for (std::uint64_t done = 0; !is_hole && done < extent.bytes; done += kChunkBytes) {
      const std::size_t count = std::min(kChunkBytes, extent.bytes - done);
      const std::string chunk = TRY(file_->ReadAt(extent.offset + done, count));
      if (chunk.size() < count) return Fail(Code::kCorrupt, "the file was truncated");
      TRY(send(chunk));
    }
  }
  TRY(send(HeaderOf({})));
  return sink(digest.Finish());
}

Result<void> FileReceiver::Add(std::string_view bytes) {
  while (!bytes.empty() && !has_ended_) {
    const std::string_view part =
        bytes.substr(0, rest_.bytes > 0 ? rest_.bytes : kHeaderBytes - header_.size());
    bytes.remove_prefix(part.size());
    digest_.Update(part);
    if (rest_.bytes > 0) {
      TRY(file_.WriteAt(rest_.offset, part));
      rest_ = {rest_.offset + part.size(), rest_.bytes - part.size()};
    } else if (header_ += part; header_.size() == kHeaderBytes) {
      TRY(TakeHeader());
    }
  }
  header_ += bytes.substr(0, kDigestDigits + 1);
  if (header_.size() <= kDigestDigits) return {};
  return Fail(Code::kCorrupt, "the stream of a file is too long");
}

Result<void> FileReceiver::TakeHeader() {
  std::array<char, kHeaderBytes> bytes = {};
  std::ranges::copy(std::exchange(header_, {}), bytes.begin());
  auto extent = std::bit_cast<Extent>(bytes);
  if (!std::exchange(has_size_, true)) {
    size_ = extent.offset;
    return file_.Resize(size_);
  }
  const bool is_hole = (extent.bytes & kHoleFlag) != 0;
  extent.bytes &= ~kHoleFlag;
  if (extent.offset > size_ || extent.bytes > size_ - extent.offset)
    return Fail(Code::kCorrupt, "the stream of a file has an extent beyond its end");
  has_ended_ = extent.bytes == 0;
  if (is_hole) return MakeHole(extent);
  rest_ = extent;
  return {};
}

Result<void> FileReceiver::MakeHole(Extent hole) {
  if (is_new_ || ::fallocate(file_.descriptor(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                             static_cast<off_t>(hole.offset), static_cast<off_t>(hole.bytes)) == 0)
    return {};
  const std::string zeros(kChunkBytes, '\0');
  for (std::uint64_t done = 0; done < hole.bytes; done += kChunkBytes)
    TRY(file_.WriteAt(hole.offset + done, std::string_view(zeros).substr(0, hole.bytes - done)));
  return {};
}

Result<void> FileReceiver::Finish() {
  if (has_ended_ && header_ == digest_.Finish()) return file_.Sync();
  return Fail(Code::kCorrupt, "a file has arrived incomplete or damaged");
}

}  // namespace sf::images
