// SPDX-License-Identifier: Apache-2.0
#include "images/image_cache.h"

#include <system_error>
#include <utility>

#include "images/archive.h"
#include "images/blob_files.h"
#include "images/digest.h"
#include "images/integrity.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/number.h"

namespace sf::images {
namespace {

namespace fs = std::filesystem;

/// A directory for one fetch, which is removed with this object.
class Scratch {
 public:
  static Result<Scratch> Make(fs::path path) {
    std::error_code error;
    fs::create_directory(path, error);
    if (error) {
      return Fail(Code::kNoCapacity, "cannot create directory {}: {}", path.string(),
                  error.message());
    }
    return Scratch(std::move(path));
  }
  Scratch(Scratch&& other) noexcept : path_(std::exchange(other.path_, {})) {}
  Scratch& operator=(Scratch&&) = delete;
  ~Scratch() {
    std::error_code ignored;
    if (!path_.empty()) fs::remove_all(path_, ignored);
  }
  fs::path operator/(const char* name) const { return path_ / name; }

 private:
  explicit Scratch(fs::path path) : path_(std::move(path)) {}
  fs::path path_;
};

/// Whether an error is about the file, and not about this host.
bool IsVerdict(Code code) {
  return code == Code::kInvalid || code == Code::kCorrupt || code == Code::kTooLarge;
}

/// Returns `limits` with a guard that also asks `check`, and adds each accepted server to `route`.
TransferLimits NotingRoute(TransferLimits limits, const ImageCache::CheckRoute& check,
                           Route& route) {
  limits.guard = [rules = limits.guard, &check, &route](const HttpTarget& target) -> Result<void> {
    if (rules) TRY(rules(target));
    Route longer = ExtendRoute(route, target);
    TRY(check(longer));
    route = std::move(longer);
    return {};
  };
  return limits;
}

/// Closes the file at the end, because removing an open file frees no space.
Result<Transferred> TransferTo(const fs::path& path, const ImageUrl& image,
                               const std::optional<UrlRecord>& held, Readers readers,
                               const TransferLimits& limits, const Progress& progress,
                               const std::stop_token& stop) {
  const auto validators = held ? std::optional(held->validators) : std::nullopt;
  return Transfer(image.url, validators, TRY(File::Create(path)), std::move(readers), limits,
                  progress, stop)
      .Run();
}

}  // namespace

ImageCache::ImageCache(fs::path root, ImageLimits limits, BlobFiles* files)
    : root_(std::move(root)), limits_(limits), files_(files), index_(root_) {}

Result<void> ImageCache::Recover() {
  const std::lock_guard lock(mutex_);
  TRY(index_.Load());
  // The directory stays, because a full disk may have no space for a new one.
  for (const fs::path& part : ListFolder(root_ / "incoming")) TRY(RemoveAll(part));
  return MakeFolder(root_ / "incoming", Readable::kByOwner);
}

Result<CachedImage> ImageCache::Fetch(const ImageUrl& image, const Progress& progress,
                                      const std::stop_token& stop, const CheckRoute& check) {
  if (auto found = TakeIfFresh(image)) return *std::move(found);
  const auto fetch = [&](const Progress& shared) -> Result<CachedImage> {
    // Another request's fetch may have ended since the first look.
    if (auto found = TakeIfFresh(image)) return *std::move(found);
    return FetchOrKeep(image, shared, stop, check);
  };
  return fetches_.Run(image, fetch, progress, stop);
}

std::optional<CachedImage> ImageCache::TakeIfFresh(const ImageUrl& image) {
  const std::lock_guard lock(mutex_);
  auto found = FreshEnoughLocked(image) ? FindLocked(image) : std::nullopt;
  if (!found) return std::nullopt;
  index_.Touch(found->sha256, UnixNow());
  index_.Pin(image);
  return found;
}

Result<CachedImage> ImageCache::FetchOrKeep(const ImageUrl& image, const Progress& progress,
                                            const std::stop_token& stop, const CheckRoute& check) {
  // A pinned image has no copy at this point, whatever else the URL has delivered.
  std::optional<UrlRecord> held;
  if (!image.pinned()) {
    const std::lock_guard lock(mutex_);
    held = index_.FindUrl(image.url);
  }
  // A server must not confirm a copy that came by a forbidden route, but may send the file itself.
  if (held && check && !held->route.empty() && !check(held->route)) held.reset();
  Result<void> permitted;
  Result<CachedImage> fetched = FetchNow(image, held, progress, stop, [&](const Route& route) {
    if (check) permitted = check(route);
    return permitted;
  });
  if (fetched || !held || !permitted || stop.stop_requested()) return fetched;

  const std::lock_guard lock(mutex_);
  std::optional<CachedImage> copy = FindDigestLocked(held->sha256);
  if (!copy) return fetched;
  index_.NoteChecked(image.url, UnixNow());
  index_.Touch(held->sha256, UnixNow());
  copy->stale_reason = fetched.error().message;
  copy->route = held->route;
  return *std::move(copy);
}

Result<CachedImage> ImageCache::FetchNow(const ImageUrl& image,
                                         const std::optional<UrlRecord>& held,
                                         const Progress& progress, const std::stop_token& stop,
                                         const CheckRoute& check) {
  const Scratch scratch = TRY(Scratch::Make(NewScratch()));
  const fs::path part = scratch / "image.part";
  const fs::path unpacked = scratch / "image.unpacked";
  std::future<Result<std::optional<std::uint64_t>>> unpacking;
  const auto unpack = [&](std::shared_ptr<GrowingFile> growing, File file) {
    unpacking = DecompressWhileWritten(std::move(growing), std::move(file), unpacked,
                                       limits_.disk.max_unpacked_bytes, stop, limits_.disk.room);
  };
  Route route;
  const Transferred body =
      TRY(TransferTo(part, image, held, {.sha512 = image.sha512.has_value(), .other = unpack},
                     NotingRoute(limits_.transfer, check, route), progress, stop));

  UrlRecord record{image.url, body.validators, body.sha256, UnixNow()};
  if (body.not_modified) {
    record = *held;
  } else if (image.sha256 && *image.sha256 != body.sha256) {
    return Fail(Code::kCorrupt, "GET {}: wrong checksum: expected sha256 {}, got {}", image.url,
                *image.sha256, body.sha256);
  } else if (image.sha512 && *image.sha512 != body.sha512) {
    return Fail(Code::kCorrupt, "GET {}: wrong checksum: expected sha512 {}, got {}", image.url,
                *image.sha512, body.sha512);
  } else if (const auto admitted = AdmitFetched(body, part, unpacked, unpacking.get(), stop);
             !admitted) {
    const Error why = {admitted.error().code,
                       fmt::format("image {}: {}", image.url, admitted.error().message)};
    // If the source had an image before, it is broken now, and this is no other kind of file.
    if (held || files_ == nullptr || !IsVerdict(why.code)) return std::unexpected(why);
    return KeepAsFile(body, part, why, route);
  }
  const std::lock_guard lock(mutex_);
  record.checked_at = UnixNow();                   // Unpacking it may have taken minutes.
  if (record.route.empty()) record.route = route;  // A confirmed copy keeps the route it came by.
  index_.PutUrl(record);
  index_.Pin(image);
  index_.Touch(record.sha256, UnixNow());
  std::optional<CachedImage> found = FindDigestLocked(record.sha256);
  if (!found)
    return Fail(Code::kConflict, "image {}: it was removed from the cache meanwhile", image.url);
  found->fresh = !body.not_modified;
  found->route = record.route;
  return *std::move(found);
}

Result<void> ImageCache::AdmitFetched(const Transferred& body, const fs::path& part,
                                      const fs::path& unpacked,
                                      const Result<std::optional<std::uint64_t>>& unpacking,
                                      const std::stop_token& stop) {
  // If the download started again, Admit() unpacks the file.
  if (!unpacking && unpacking.error().code != Code::kUnavailable) {
    return std::unexpected(unpacking.error());
  }
  const bool is_unpacked = unpacking && unpacking->has_value();
  const auto fetched = std::make_shared<File>(TRY(File::OpenForReading(part)));
  TRY(Admit(body, is_unpacked ? unpacked : part, /*unchanged=*/!is_unpacked, limits_.disk, stop));
  const auto image = FindDigest(body.sha256);
  if (!image || !image->sha512.empty()) return {};
  // SHA-512 takes three times as long as SHA-256.
  digests_.Add([this, fetched, sha256 = body.sha256](const std::stop_token& ended) {
    Digest digest(DigestKind::kSha512);
    const auto added = AddFile(digest, *fetched, ended);
    if (!ended.stop_requested()) log::IfFailed("digesting an image", added);
    if (!added) return;
    LearnSha512(sha256, digest.Finish());
    ++digested_;
  });
  return {};
}

Result<void> ImageCache::Admit(const Transferred& body, const fs::path& part, bool unchanged,
                               const DiskLimits& limits, const std::stop_token& stop) {
  // The image under the digest of a thin file also has the data of its bases.
  if (!IsThinFile(part)) {
    const std::lock_guard lock(mutex_);
    if (index_.FindImage(body.sha256)) {
      index_.Touch(body.sha256, UnixNow());  // so that it is not evicted before it is returned
      if (!body.sha512.empty()) index_.PutSha512(body.sha256, body.sha512);
      return {};
    }
  }
  fs::path made = part;
  made.replace_extension(".qcow2");
  const DiskImage disk = TRY(MakeQcow2(part, made, limits, stop));
  File file = TRY(File::OpenForReading(made));
  // The disk is as slow as the digests. Keep() waits for it, and reports errors.
  const auto written = std::async(std::launch::async, [&file] { return file.Sync(); });
  const std::string digest = unchanged && !disk.changed ? body.sha256 : TRY(Sha256OfFile(made));
  const std::uint64_t file_bytes = TRY(file.Size());
  const ImageRecord record{.sha256 = body.sha256,
                           .sha512 = body.sha512,
                           .fetched_bytes = body.bytes,
                           .file_sha256 = digest,
                           .file_bytes = file_bytes,
                           .virtual_bytes = disk.virtual_bytes,
                           .source_format = ToString(disk.format),
                           .fetched_at = UnixNow(),
                           .last_used = UnixNow()};
  return Keep(record, made);
}

Result<CachedImage> ImageCache::KeepAsFile(const Transferred& body, const fs::path& part,
                                           const Error& why, const Route& route) {
  std::error_code error;
  if (!fs::exists(part, error)) return std::unexpected(why);
  const fs::path place = files_->NewPart();
  TRY(LinkOrCopy(part, place));
  const BlobFile kept = TRY(files_->Keep(place));
  return CachedImage{.sha256 = body.sha256,
                     .sha512 = kept.digests.sha512,
                     .path = kept.path,
                     .fetched_bytes = body.bytes,
                     .file_bytes = kept.bytes,
                     .virtual_bytes = 0,
                     .source_format = {},
                     .fetched_at = UnixNow(),
                     .fresh = true,
                     .stale_reason = {},
                     .no_disk = why.message,
                     .route = route};
}

Result<void> ImageCache::Keep(const ImageRecord& record, const fs::path& file) {
  const fs::path place = index_.ImagePath(record.sha256);
  const bool replaces = Exists(place);
  // The unpacked copy may have been made from damaged bytes. Domains name it, so the good image
  // takes its place until it is unpacked again.
  if (const fs::path plain = index_.PlainPath(record.sha256); Exists(plain)) {
    const fs::path link = file.parent_path() / "plain";
    TRY(LinkOrCopy(file, link));
    TRY(PublishFile(link, plain));
  }
  TRY(PublishFile(file, place));
  const std::lock_guard lock(mutex_);
  examined_.erase(record.sha256);
  Result<void> recorded = index_.PutImage(record);
  if (!recorded && !replaces) {
    std::error_code ignored;
    fs::remove(place, ignored);
  }
  return recorded;
}

fs::path ImageCache::QuickestBase(const fs::path& image) {
  const std::lock_guard lock(mutex_);
  fs::path plain = index_.PlainPath(image.stem());
  if (std::error_code error; Exists(plain) && !fs::equivalent(plain, image, error)) return plain;
  const auto cached = FindDigestLocked(image.stem());
  if (!cached) return image;
  if (examined_.insert(cached->sha256).second) {
    unpacking_.Add([this, cached](const std::stop_token& stop) {
      const auto unpacked = Unpack(*cached, stop);
      if (!stop.stop_requested()) log::IfFailed("unpacking an image", unpacked);
    });
  }
  return image;
}

Result<void> ImageCache::Unpack(const CachedImage& image, const std::stop_token& stop) {
  const std::uint64_t inflated = TRY(CompressedBytes(TRY(File::OpenForReading(image.path))));
  if (inflated == 0 || inflated > limits_.disk.max_unpacked_bytes) return {};
  if (limits_.disk.room) TRY(limits_.disk.room(inflated + image.file_bytes));
  const Scratch scratch = TRY(Scratch::Make(NewScratch()));
  TRY(QemuImgImport(image.path, DiskFormat::kQcow2, scratch / "plain",
                    2 * (inflated + image.file_bytes) + kGigabyte, limits_.disk.convert_deadline,
                    stop));
  TRY(TRY(File::OpenForReading(scratch / "plain")).Sync());
  const std::lock_guard lock(mutex_);
  if (!index_.FindImage(image.sha256)) return {};
  return PublishFile(scratch / "plain", index_.PlainPath(image.sha256));
}

Result<void> ImageCache::AdmitStored(const BlobFile& kept, const std::vector<fs::path>& bases,
                                     const std::stop_token& stop) {
  const Scratch scratch = TRY(Scratch::Make(NewScratch()));
  const fs::path part = scratch / "image.part";
  if (bases.empty()) {
    TRY(LinkOrCopy(kept.path, part));
  } else {
    std::vector<fs::path> layers = bases;
    layers.insert(layers.begin(), kept.path);
    std::uint64_t bytes = 0;
    for (const fs::path& layer : layers) bytes += TRY(TRY(File::OpenForReading(layer)).Size());
    if (limits_.disk.room) TRY(limits_.disk.room(bytes));
    TRY(QemuImgFlatten(layers, part, limits_.disk.convert_deadline, stop));
  }
  const Transferred body{
      .sha256 = kept.digests.sha256, .sha512 = kept.digests.sha512, .bytes = kept.bytes};
  DiskLimits limits = limits_.disk;
  limits.max_virtual_bytes = kLargestDisk;  // It may be a snapshot of an instance's disk.
  return Admit(body, part, bases.empty(), limits, stop);
}

Result<void> ImageCache::Adopt(const Bring& bring) {
  const Scratch scratch = TRY(Scratch::Make(NewScratch()));
  const fs::path path = scratch / "image.qcow2";
  ImageRecord record = TRY(bring(path));
  const DiskImage disk = TRY(IdentifyDiskImage(path, limits_.disk));
  if (disk.format != DiskFormat::kQcow2) {
    return Fail(Code::kCorrupt, "image {}: the converted file is not qcow2", record.sha256);
  }
  const File file = TRY(File::OpenForReading(path));
  record.virtual_bytes = disk.virtual_bytes;
  record.file_bytes = TRY(file.Size());
  record.last_used = UnixNow();
  return Keep(record, path);
}

void ImageCache::Learn(const UrlRecord& told) {
  const std::lock_guard lock(mutex_);
  if (!index_.FindImage(told.sha256)) return;
  const auto ours = index_.FindUrl(told.url);
  if (!ours || ours->checked_at < told.checked_at) index_.PutUrl(told);
}

void ImageCache::LearnSha512(const std::string& sha256, const std::string& sha512) {
  const std::lock_guard lock(mutex_);
  index_.PutSha512(sha256, sha512);
}

std::optional<UrlRecord> ImageCache::Told(const std::string& url) const {
  const std::lock_guard lock(mutex_);
  return index_.FindUrl(url);
}

fs::path ImageCache::NewScratch() {
  const std::lock_guard lock(mutex_);
  return root_ / "incoming" / std::to_string(++scratches_);
}

std::optional<CachedImage> ImageCache::Find(const ImageUrl& image) const {
  const std::lock_guard lock(mutex_);
  return FindLocked(image);
}

std::optional<CachedImage> ImageCache::FindDigest(const std::string& sha256) const {
  const std::lock_guard lock(mutex_);
  return FindDigestLocked(sha256);
}

std::vector<std::string> ImageCache::Names() const {
  const std::lock_guard lock(mutex_);
  return index_.NamesByLastUse();
}

std::vector<ImageRecord> ImageCache::Held() const {
  const std::lock_guard lock(mutex_);
  return index_.ByLastUse();
}

std::vector<ImageRecord> ImageCache::HeldWithoutUrl() const {
  const std::lock_guard lock(mutex_);
  return index_.WithoutUrl();
}

bool ImageCache::FreshEnough(const ImageUrl& image, UnixTime at) const {
  const std::lock_guard lock(mutex_);
  return FreshEnoughLocked(image, at);
}

void ImageCache::Expire(const std::string& url) {
  const std::lock_guard lock(mutex_);
  index_.NoteChecked(url, 0);
}

void ImageCache::Touch(const std::string& sha256) {
  const std::lock_guard lock(mutex_);
  index_.Touch(sha256, UnixNow());
}

Result<std::uint64_t> ImageCache::Evict(std::uint64_t bytes_wanted,
                                        const std::set<std::string>& in_use) {
  const std::lock_guard lock(mutex_);
  std::set<std::string> kept = in_use;
  for (const std::string& url : fetches_.Urls()) {
    if (const auto record = index_.FindUrl(url)) kept.insert(record->sha256);
  }
  const UnixTime idle_since = UnixNow() - static_cast<double>(limits_.eviction_grace.count());
  std::uint64_t freed = 0;
  for (const ImageRecord& record : index_.ByLastUse()) {
    if (freed >= bytes_wanted) break;
    // A time in the future is from before the host's clock was set back.
    const bool in_use_lately = record.last_used > idle_since && record.last_used <= UnixNow();
    if (kept.contains(record.sha256) || in_use_lately) continue;
    const std::uint64_t space = SpaceOf(record);
    TRY(index_.RemoveImage(record.sha256));
    examined_.erase(record.sha256);
    freed += space;
  }
  return freed;
}

Result<void> ImageCache::RemoveIfIdle(const ImageRecord& seen) {
  const std::lock_guard lock(mutex_);
  const auto now = index_.FindImage(seen.sha256);
  if (!now || now->last_used != seen.last_used) return {};
  examined_.erase(seen.sha256);
  return index_.RemoveImage(seen.sha256);
}

Result<void> ImageCache::RemoveDamaged(const std::string& sha256) {
  const std::lock_guard lock(mutex_);
  return IsDamaged(index_.ImagePath(sha256)) ? index_.RemoveImage(sha256) : Result<void>();
}

std::uint64_t ImageCache::Evictable(const std::set<std::string>& in_use) const {
  const std::lock_guard lock(mutex_);
  std::uint64_t bytes = 0;
  for (const ImageRecord& record : index_.ByLastUse()) {
    if (!in_use.contains(record.sha256)) bytes += SpaceOf(record);
  }
  return bytes;
}

std::uint64_t ImageCache::SpaceOf(const ImageRecord& record) const {
  std::error_code error;
  const auto names = fs::hard_link_count(index_.ImagePath(record.sha256), error);
  const std::uint64_t own = error || names > 1 ? 0 : record.file_bytes;
  const auto plain = fs::file_size(index_.PlainPath(record.sha256), error);
  return own + (error ? 0 : plain);
}

std::optional<CachedImage> ImageCache::FindLocked(const ImageUrl& image) const {
  if (BlobOf(image)) return FindDigestLocked(*image.sha256);
  const auto delivery = index_.FindDelivery(image);
  auto found = delivery ? FindDigestLocked(delivery->sha256) : std::nullopt;
  if (found) found->route = delivery->route;
  return found;
}

std::optional<CachedImage> ImageCache::FindDigestLocked(const std::string& sha256) const {
  const auto record = index_.FindImage(sha256);
  if (!record) return std::nullopt;
  return CachedImage{.sha256 = record->sha256,
                     .sha512 = record->sha512,
                     .path = index_.ImagePath(record->sha256),
                     .file_sha256 = record->file_sha256,
                     .fetched_bytes = record->fetched_bytes,
                     .file_bytes = record->file_bytes,
                     .virtual_bytes = record->virtual_bytes,
                     .source_format = record->source_format,
                     .fetched_at = record->fetched_at,
                     .fresh = false,
                     .stale_reason = {}};
}

bool ImageCache::FreshEnoughLocked(const ImageUrl& image, UnixTime at) const {
  if (image.pinned()) return FindLocked(image).has_value();
  const auto record = index_.FindUrl(image.url);
  if (!record) return false;
  // A time in the future is from before the host's clock was set back.
  return record->checked_at <= UnixNow() &&
         record->checked_at > at - static_cast<double>(limits_.check_interval.count());
}

}  // namespace sf::images
