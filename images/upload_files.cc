// SPDX-License-Identifier: Apache-2.0
#include "images/upload_files.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "node/base/file.h"

namespace sf::images {
namespace {

namespace fs = std::filesystem;

/// The minimum to ask for, so that not every piece asks for room.
constexpr std::uint64_t kRoomBytes = 64 << 20;

}  // namespace

Result<void> UploadFiles::Recover() {
  std::error_code error;
  fs::create_directories(root_, error);
  if (!error) fs::permissions(root_, fs::perms::owner_all, error);
  if (error) return Fail(Code::kInternal, "cannot create {}: {}", root_.string(), error.message());
  return {};
}

template <class T>
Result<T> UploadFiles::Alone(const std::string& uuid,
                             const std::function<Result<T>(Running&)>& body) {
  std::unique_lock lock(mutex_);
  Running& running = running_[uuid];
  if (running.busy) return Fail(Code::kConflict, "another request is changing upload {}", uuid);
  running.busy = true;
  lock.unlock();
  Result<T> done = body(running);
  std::error_code error;
  const bool over = !fs::exists(PathOf(uuid), error);
  lock.lock();
  running.busy = false;
  if (over) running_.erase(uuid);
  return done;
}

Result<void> UploadFiles::Begin(const std::string& uuid, std::uint64_t expected) {
  return Alone<void>(uuid, [&](Running&) -> Result<void> {
    TRY(CheckRoom(uuid, 0, expected, limits_.kept_free()));
    TRY(File::Create(PathOf(uuid)));
    return {};
  });
}

Result<void> UploadFiles::CheckRoom(const std::string& uuid, std::uint64_t size, std::uint64_t more,
                                    std::uint64_t kept_free) const {
  if (more > limits_.max_bytes - std::min(size, limits_.max_bytes)) {
    return Fail(Code::kTooLarge, "upload {} exceeds the limit of {} bytes", uuid,
                limits_.max_bytes);
  }
  const auto has_room = [&] {
    std::error_code error;
    const fs::space_info space = fs::space(root_, error);
    return !error && space.available >= kept_free + more;
  };
  if (has_room()) return {};
  make_room_(uuid, std::max(more, kRoomBytes));
  if (has_room()) return {};
  return Fail(Code::kNoCapacity,
              "not enough disk space for upload {}: the node keeps {} bytes free", uuid, kept_free);
}

Result<void> UploadFiles::CheckIsOpen(const std::string& uuid) const {
  std::error_code error;
  const auto names = fs::hard_link_count(PathOf(uuid), error);
  if (error || names <= 1) return {};
  return Fail(Code::kConflict, "upload {} is complete: it can only be published or deleted", uuid);
}

Result<std::uint64_t> UploadFiles::Append(
    const std::string& uuid, std::optional<std::uint64_t> at, const Source& read,
    const std::function<Result<void>(std::uint64_t)>& may_grow) {
  return Alone<std::uint64_t>(uuid, [&](Running& running) -> Result<std::uint64_t> {
    TRY(CheckIsOpen(uuid));
    running.digests.reset();
    File file = TRY(File::OpenForWriting(PathOf(uuid)));
    const std::uint64_t before = TRY(file.Size());
    if (at && *at != before) {
      return Fail(Code::kConflict, "upload {} has {} bytes, not {}", uuid, before, *at);
    }
    std::uint64_t size = before;
    RunningDigest digest_before = running.digest;
    const std::uint64_t digested_before = running.digested;
    std::uint64_t kept_free = limits_.kept_free();
    const Result<void> added = read([&](std::string_view piece) -> Result<void> {
      if (size / kRoomBytes != (size + piece.size()) / kRoomBytes) kept_free = limits_.kept_free();
      TRY(CheckRoom(uuid, size, piece.size(), kept_free));
      if (may_grow) TRY(may_grow(size + piece.size()));
      TRY(file.WriteAt(size, piece));
      if (running.digested == size) {
        running.digest.Update(piece);
        running.digested += piece.size();
      }
      size += piece.size();
      return {};
    });
    if (added) return size;
    running.digest = std::move(digest_before);
    running.digested = digested_before;
    TRY(file.Resize(before));
    return std::unexpected(added.error());
  });
}

Result<void> UploadFiles::Truncate(const std::string& uuid, std::uint64_t bytes) {
  return Alone<void>(uuid, [&](Running& running) -> Result<void> {
    TRY(CheckIsOpen(uuid));
    running.digests.reset();
    File file = TRY(File::OpenForWriting(PathOf(uuid)));
    const std::uint64_t size = TRY(file.Size());
    if (bytes > size) {
      return Fail(Code::kInvalid, "upload {} has {} bytes, fewer than {}", uuid, size, bytes);
    }
    if (running.digested > bytes) {
      running.digest = {};
      running.digested = 0;
    }
    return file.Resize(bytes);
  });
}

Result<BlobFile> UploadFiles::Finish(const std::string& uuid, BlobFiles& blobs) {
  return Alone<BlobFile>(uuid, [&](Running& running) -> Result<BlobFile> {
    const std::uint64_t size = TRY(TRY(File::OpenForReading(PathOf(uuid))).Size());
    std::optional<Digests> digests = running.digests;
    if (!digests && running.digested == size) {
      digests = Digests{running.digest.FinishSha256(), running.digest.FinishSha512()};
      // A second attempt, after a full disk for example, reads the file again.
      running.digest = {};
      running.digested = 0;
    }
    const fs::path part = blobs.NewPart();
    std::error_code error;
    fs::create_hard_link(PathOf(uuid), part, error);
    if (error) {
      return Fail(Code::kInternal, "cannot create a blob from upload {}: {}", uuid,
                  error.message());
    }
    BlobFile kept = TRY(blobs.Keep(part, std::move(digests)));
    running.digests = kept.digests;
    return kept;
  });
}

Result<void> UploadFiles::Remove(const std::string& uuid) {
  return Alone<void>(uuid, [&](Running&) -> Result<void> {
    std::error_code error;
    fs::remove(PathOf(uuid), error);
    if (error) {
      return Fail(Code::kInternal, "cannot remove {}: {}", PathOf(uuid).string(), error.message());
    }
    return {};
  });
}

std::map<std::string, std::chrono::seconds> UploadFiles::Idle() const {
  std::map<std::string, std::chrono::seconds> idle;
  const auto now = fs::file_time_type::clock::now();
  std::error_code error;
  for (fs::directory_iterator entry(root_, error), end; !error && entry != end;
       entry.increment(error)) {
    std::error_code gone;
    const auto written = entry->last_write_time(gone);
    if (gone) continue;
    idle[entry->path().filename()] =
        std::chrono::duration_cast<std::chrono::seconds>(now - written);
  }
  return idle;
}

}  // namespace sf::images
