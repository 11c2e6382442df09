// SPDX-License-Identifier: Apache-2.0
#include "images/blob_files.h"

#include <algorithm>
#include <future>
#include <system_error>
#include <utility>
#include <vector>

#include "images/digest.h"
#include "images/integrity.h"
#include "images/qcow2.h"
#include "node/base/file.h"

namespace sf::images {
namespace {

namespace fs = std::filesystem;

/// Removes the file at the end of the scope.
class Part {
 public:
  explicit Part(fs::path path) : path_(std::move(path)) {}
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;
  ~Part() {
    std::error_code ignored;
    fs::remove(path_, ignored);
  }
  const fs::path& path() const { return path_; }

 private:
  const fs::path path_;
};

}  // namespace

Result<void> BlobFiles::Recover() {
  TRY(MakeFolder(root_, Readable::kByAll));
  // The directory stays, because a full disk may have no space for a new one.
  for (const fs::path& part : ListFolder(root_ / "incoming")) TRY(RemoveAll(part));
  return MakeFolder(root_ / "incoming", Readable::kByOwner);
}

fs::path BlobFiles::NewPart() { return root_ / "incoming" / std::to_string(++parts_); }

Result<BlobFile> BlobFiles::Keep(const fs::path& part, std::optional<Digests> digests) {
  if (!IsThinFile(part)) return KeepOwn(part, std::move(digests));
  const Part owned(part);
  return Fail(Code::kInvalid,
              "the file has a backing file, because it is a thin image or a snapshot's difference; "
              "merge the two with qemu-img convert, or pack it to pass it on as it is");
}

Result<BlobFile> BlobFiles::KeepOwn(const fs::path& part, std::optional<Digests> digests,
                                    const std::optional<std::string>& expected) {
  const Part owned(part);
  if (!digests) {
    File file = TRY(File::OpenForReading(part));
    auto written = std::async(std::launch::async, [&file] { return file.Sync(); });
    digests = TRY(DigestFile(part));
    TRY(written.get());
  }
  if (expected && *expected != digests->sha256) {
    return Fail(Code::kCorrupt, "wrong checksum: expected sha256 {}, got {}", *expected,
                digests->sha256);
  }
  BlobFile kept{*std::move(digests), 0, {}};
  kept.bytes = TRY(TRY(File::OpenForReading(part)).Size());
  kept.path = root_ / kept.digests.sha256;
  const std::lock_guard lock(mutex_);
  // This also renews a file with the same content, so that it is not reaped soon.
  std::error_code error;
  fs::last_write_time(part, fs::file_time_type::clock::now(), error);
  TRY(PublishFile(part, kept.path));
  new_.insert(kept.digests.sha256);
  return kept;
}

std::set<std::string> BlobFiles::TakeNew() {
  const std::lock_guard lock(mutex_);
  return std::exchange(new_, {});
}

Result<BlobFile> BlobFiles::KeepBytes(std::string_view bytes) {
  const Part part(NewPart());
  TRY(TRY(File::Create(part.path())).WriteAt(0, bytes));
  return Keep(part.path());
}

std::optional<fs::path> BlobFiles::Find(const std::string& sha256) const {
  std::error_code error;
  fs::path path = root_ / sha256;
  if (!fs::is_regular_file(path, error) || IsDamaged(sha256)) return std::nullopt;
  return path;
}

bool BlobFiles::IsDamaged(const std::string& sha256) const {
  return images::IsDamaged(root_ / sha256);
}

Result<std::map<std::string, std::int64_t>> BlobFiles::Files() const {
  std::map<std::string, std::int64_t> files;
  const std::lock_guard lock(mutex_);
  std::error_code error;
  for (fs::directory_iterator entry(root_, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    std::error_code gone;
    const std::uintmax_t bytes = IsSha256(name) ? entry->file_size(gone) : 0;
    if (IsSha256(name) && !gone) files[name] = static_cast<std::int64_t>(bytes);
  }
  if (error) {
    return Fail(Code::kInternal, "cannot list {}: {}", root_.string(), error.message());
  }
  return files;
}

Result<bool> BlobFiles::GiveUp(const std::string& sha256, std::chrono::seconds age,
                               const std::function<Result<bool>()>& permit) {
  const std::lock_guard lock(mutex_);
  const fs::path path = root_ / sha256;
  std::error_code error;
  const auto kept = fs::last_write_time(path, error);
  if (error || kept > fs::file_time_type::clock::now() - age) return false;
  // An image in use may be the same file with another name.
  if (fs::hard_link_count(path, error) > 1 || error || !TRY(permit())) return false;
  fs::remove(path, error);
  if (error) return Fail(Code::kInternal, "cannot remove {}: {}", path.string(), error.message());
  return true;
}

Result<std::uint64_t> BlobFiles::Reap(const std::set<std::string>& needed,
                                      std::chrono::seconds age) {
  const auto files = TRY(Files());
  const auto kept_since = fs::file_time_type::clock::now() - age;
  std::uint64_t freed = 0;
  for (const auto& [sha256, bytes] : files) {
    if (needed.contains(sha256)) continue;
    const std::lock_guard lock(mutex_);
    std::error_code error;
    const fs::path path = root_ / sha256;
    if (fs::last_write_time(path, error) > kept_since || error) continue;
    if (!fs::remove(path, error)) continue;
    freed += static_cast<std::uint64_t>(bytes);
  }
  return freed;
}

Result<void> LinkOrCopy(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::create_hard_link(from, to, error);
  if (error) fs::copy_file(from, to, error);
  if (!error) return {};
  return Fail(Code::kInternal, "cannot use {}: {}", from.string(), error.message());
}

Result<Digests> DigestFile(const fs::path& path) {
  auto other = std::async(std::launch::async, [&path] { return Sha256OfFile(path); });
  Digest sha512(DigestKind::kSha512);
  TRY(AddFile(sha512, TRY(File::OpenForReading(path))));
  std::string sha256 = TRY(other.get());
  return Digests{std::move(sha256), sha512.Finish()};
}

Result<std::string> Sha256OfFile(const fs::path& path) {
  Digest digest(DigestKind::kSha256);
  TRY(AddFile(digest, TRY(File::OpenForReading(path))));
  return digest.Finish();
}

}  // namespace sf::images
