// SPDX-License-Identifier: Apache-2.0
#include "images/image_index.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <ranges>
#include <system_error>

#include "images/digest.h"
#include "images/integrity.h"
#include "node/base/fields.h"
#include "node/base/file.h"
#include "node/base/log.h"

namespace sf::images {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::size_t kMaxSidecarBytes = 64 << 10;

/// The validators come from a server, and may be invalid UTF-8. That must not throw.
std::string SidecarText(const json& sidecar) {
  return sidecar.dump(2, ' ', /*ensure_ascii=*/false, json::error_handler_t::replace) + "\n";
}

template <class Record>
Result<Record> ReadSidecar(const fs::path& path) {
  const std::string text = TRY(ReadWhole(path, kMaxSidecarBytes));
  return Decoded<Record>(json::parse(text, nullptr, /*allow_exceptions=*/false), "a sidecar");
}

void Discard(const fs::path& path) {
  std::error_code error;
  fs::remove(path, error);
  if (error)
    log::Warn("image cache could not remove a file path={} error={}", path.string(),
              error.message());
}

UnixTime ModificationTime(const fs::path& path) {
  struct stat status = {};
  if (::stat(path.c_str(), &status) != 0) return 0;
  return static_cast<double>(status.st_mtim.tv_sec) +
         static_cast<double>(status.st_mtim.tv_nsec) * 1e-9;
}

void SetModificationTime(const fs::path& path, UnixTime time) {
  const double whole = std::floor(time);
  const timespec moment = {static_cast<time_t>(whole), static_cast<long>((time - whole) * 1e9)};
  const timespec times[2] = {moment, moment};
  // If this fails, only the order of eviction after a restart is wrong.
  (void)::utimensat(AT_FDCWD, path.c_str(), times, 0);
}

}  // namespace

// Older releases did not write file_sha256. Without it, only this node can use the file.
void ListFields(ImageRecord& record, auto field) {
  field("sha256", record.sha256, kRequired);
  field("sha512", record.sha512, kRequired);
  field("fetched_bytes", record.fetched_bytes, kRequired);
  field("file_sha256", record.file_sha256);
  field("file_bytes", record.file_bytes, kRequired);
  field("virtual_bytes", record.virtual_bytes, kRequired);
  field("source_format", record.source_format, kRequired);
  field("fetched_at", record.fetched_at, kRequired);
}

void ListFields(UrlRecord& record, auto field) {
  field("url", record.url, kRequired);
  field("etag", record.validators.etag, kRequired);
  field("last_modified", record.validators.last_modified, kRequired);
  field("sha256", record.sha256, kRequired);
  field("checked_at", record.checked_at, kRequired);
  field("route", record.route);
}

UnixTime UnixNow() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

Result<void> ImageIndex::Load() {
  TRY(MakeFolder(root_, Readable::kByAll));
  TRY(MakeFolder(root_ / "urls", Readable::kByOwner));
  TRY(MakeFolder(root_ / "plain", Readable::kByAll));
  images_.clear();
  urls_.clear();
  LoadImages();
  LoadUrls();
  RemoveStrays();
  return {};
}

fs::path ImageIndex::ImagePath(const std::string& sha256) const {
  return root_ / (sha256 + ".qcow2");
}
fs::path ImageIndex::PlainPath(const std::string& sha256) const {
  return root_ / "plain" / (sha256 + ".qcow2");
}

fs::path ImageIndex::SidecarPath(const std::string& sha256) const {
  return root_ / (sha256 + ".json");
}
fs::path ImageIndex::UrlPath(const std::string& url) const {
  return root_ / "urls" / (Sha256(url) + ".json");
}

std::string ImageIndex::ReadFileDigest(const std::string& sha256) const {
  const auto record = ReadSidecar<ImageRecord>(SidecarPath(sha256));
  return record ? record->file_sha256 : "";
}

std::optional<ImageRecord> ImageIndex::FindImage(const std::string& sha256) const {
  const auto found = images_.find(sha256);
  if (found == images_.end() || IsDamaged(ImagePath(sha256))) return std::nullopt;
  return found->second;
}

std::optional<UrlRecord> ImageIndex::FindUrl(const std::string& url) const {
  const auto found = urls_.find(url);
  if (found == urls_.end() || !FindImage(found->second.sha256)) return std::nullopt;
  return found->second;
}

std::optional<UrlRecord> ImageIndex::FindDelivery(const ImageUrl& image) const {
  for (const std::string& name : {ToString(image), image.url}) {
    auto answer = FindUrl(name);
    if (answer && image.Accepts(answer->sha256, images_.at(answer->sha256).sha512)) return answer;
  }
  return std::nullopt;
}

Result<void> ImageIndex::PutImage(const ImageRecord& record) {
  TRY(WriteWhole(SidecarPath(record.sha256), SidecarText(Encoded(record)), Readable::kByAll,
                 Durability::kLasting));
  images_[record.sha256] = record;
  return {};
}

void ImageIndex::PutSha512(const std::string& sha256, const std::string& sha512) {
  const auto found = images_.find(sha256);
  if (found == images_.end() || found->second.sha512 == sha512) return;
  ImageRecord record = found->second;
  record.sha512 = sha512;
  const Result<void> written = PutImage(record);
  if (!written) log::Warn("an image lost its digest error={}", written.error().message);
}

void ImageIndex::PutUrl(const UrlRecord& record) {
  urls_[record.url] = record;
  // Not an error: a lost sidecar only costs one download, or one request to the server.
  const Result<void> written = WriteWhole(UrlPath(record.url), SidecarText(Encoded(record)),
                                          Readable::kByAll, Durability::kOrdinary);
  if (!written) log::Warn("image cache lost a URL's sidecar error={}", written.error().message);
}

void ImageIndex::Pin(const ImageUrl& image) {
  auto delivery = FindDelivery(image);
  if (!delivery || delivery->url == ToString(image)) return;
  delivery->url = ToString(image);
  PutUrl(*delivery);
}

void ImageIndex::NoteChecked(const std::string& url, UnixTime now) {
  if (const auto found = urls_.find(url); found != urls_.end()) found->second.checked_at = now;
}

void ImageIndex::Touch(const std::string& sha256, UnixTime now) {
  const auto found = images_.find(sha256);
  if (found == images_.end()) return;
  found->second.last_used = now;
  SetModificationTime(SidecarPath(sha256), now);
}

Result<void> ImageIndex::RemoveImage(const std::string& sha256) {
  // Remove the sidecar first: after a crash, the next Load() removes the remaining file.
  for (const fs::path& path : {SidecarPath(sha256), ImagePath(sha256), PlainPath(sha256)}) {
    std::error_code error;
    fs::remove(path, error);
    if (error) {
      return Fail(Code::kInternal, "cannot remove {}: {}", path.string(), error.message());
    }
  }
  images_.erase(sha256);
  std::erase_if(urls_, [&](const auto& entry) {
    if (entry.second.sha256 != sha256) return false;
    Discard(UrlPath(entry.first));
    return true;
  });
  return {};
}

std::vector<ImageRecord> ImageIndex::ByLastUse() const {
  std::vector<ImageRecord> records;
  for (const auto& [sha256, record] : images_) records.push_back(record);
  std::stable_sort(records.begin(), records.end(),
                   [](const auto& a, const auto& b) { return a.last_used < b.last_used; });
  return records;
}

std::vector<ImageRecord> ImageIndex::WithoutUrl() const {
  auto images = images_;
  for (const auto& [url, record] : urls_) images.erase(record.sha256);
  return images | std::views::values | std::ranges::to<std::vector>();
}

std::vector<std::string> ImageIndex::NamesByLastUse() const {
  std::multimap<std::string_view, std::string_view> urls;  // by digest
  for (const auto& [url, record] : urls_) urls.emplace(record.sha256, url);
  std::vector<std::string> names;
  const std::vector<ImageRecord> records = ByLastUse();
  for (auto record = records.rbegin(); record != records.rend(); ++record) {
    if (IsDamaged(ImagePath(record->sha256))) continue;
    names.push_back("#sha256=" + record->sha256);
    const auto [first, last] = urls.equal_range(record->sha256);
    for (auto url = first; url != last; ++url) names.emplace_back(url->second);
  }
  return names;
}

void ImageIndex::LoadImages() {
  for (const fs::path& path : ListFolder(root_)) {
    if (path.extension() != ".json") continue;
    auto record = ReadSidecar<ImageRecord>(path);
    if (!record || SidecarPath(record->sha256) != path) {
      log::Warn("image cache ignores an image with an unreadable sidecar path={}", path.string());
      continue;
    }
    const fs::path image = ImagePath(record->sha256);
    const auto file = File::OpenForReading(image);
    if (!file && file.error().code == Code::kNotFound) continue;
    // A truncated file stays, because it may be a backing file or the last replica.
    if (file && file->Size() != record->file_bytes)
      log::IfFailed("marking a truncated image", MarkDamaged(*file, image));
    record->last_used = ModificationTime(path);
    images_.emplace(record->sha256, *record);
  }
}

void ImageIndex::LoadUrls() {
  for (const fs::path& path : ListFolder(root_ / "urls")) {
    const auto record = ReadSidecar<UrlRecord>(path);
    if (!record || UrlPath(record->url) != path || !images_.contains(record->sha256)) {
      Discard(path);
      continue;
    }
    urls_.emplace(record->url, *record);
  }
}

void ImageIndex::RemoveStrays() const {
  // An image with an unreadable sidecar stays, too, because it may be a backing file.
  const auto is_complete = [this](const std::string& sha256) {
    return Exists(ImagePath(sha256)) && Exists(SidecarPath(sha256));
  };
  for (const fs::path& path : ListFolder(root_ / "plain")) {
    if (!is_complete(path.stem())) Discard(path);
  }
  for (const fs::path& path : ListFolder(root_)) {
    if (std::error_code error; fs::is_directory(path, error)) continue;
    const std::string sha256 = path.stem();
    const bool known = path == ImagePath(sha256) || path == SidecarPath(sha256);
    if (!known || !is_complete(sha256)) Discard(path);
  }
}

}  // namespace sf::images
