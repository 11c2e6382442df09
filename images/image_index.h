// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "images/image_ref.h"
#include "images/route.h"
#include "images/transfer.h"
#include "node/base/result.h"

namespace sf::images {

/// Seconds since 1970, as in the sidecar files and the API.
using UnixTime = double;
UnixTime UnixNow();

/// One file of the cache.
struct ImageRecord {
  std::string sha256;  ///< of the fetched bytes, like sha512 and fetched_bytes
  std::string sha512;  ///< empty: not known yet
  std::uint64_t fetched_bytes = 0;
  std::string file_sha256;  ///< of the file, which may differ on other nodes; may be empty
  std::uint64_t file_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::string source_format;
  UnixTime fetched_at = 0;
  UnixTime last_used = 0;
};

/// The server's last answer for a URL. If `url` ends with a checksum, it is an answer that matched.
struct UrlRecord {
  std::string url;
  Validators validators;
  std::string sha256;
  UnixTime checked_at = 0;
  Route route = {};
};

/// The index of the cache: which digests and URLs it has. It is kept in memory, and for the next
/// start as JSON beside the files: <sha256>.json for each <sha256>.qcow2, urls/<sha256 of the
/// URL>.json. The sidecar's modification time is the last use, so using an image rewrites nothing.
///
/// Thread: any, one at a time (ImageCache's mutex).
class ImageIndex {
 public:
  explicit ImageIndex(std::filesystem::path root) : root_(std::move(root)) {}

  /// Creates the directories, reads the sidecars, and removes every file that is not an image
  /// with its sidecar: a crash left it. Marks an image of the wrong size as damaged.
  Result<void> Load();

  std::filesystem::path ImagePath(const std::string& sha256) const;
  std::filesystem::path PlainPath(const std::string& sha256) const;  ///< without compression

  /// The file_sha256 in the sidecar of an image, or an empty text. It needs no Load().
  std::string ReadFileDigest(const std::string& sha256) const;

  /// Images that are marked as damaged are not found, and have no names.
  std::optional<ImageRecord> FindImage(const std::string& sha256) const;
  /// Nothing if its image is gone.
  std::optional<UrlRecord> FindUrl(const std::string& url) const;
  /// The answer in which the server of `image` has delivered it. A checksum alone finds nothing.
  std::optional<UrlRecord> FindDelivery(const ImageUrl& image) const;

  Result<void> PutImage(const ImageRecord& record);
  /// Of an image that may be gone, or have it already.
  void PutSha512(const std::string& sha256, const std::string& sha512);
  void PutUrl(const UrlRecord& record);
  /// Keeps the delivery of an image with a checksum, because its URL may get another file later.
  void Pin(const ImageUrl& image);
  /// Records that the server of `url` did not answer, so that not every create asks again. Not
  /// stored on disk.
  void NoteChecked(const std::string& url, UnixTime now);
  void Touch(const std::string& sha256, UnixTime now);
  /// Also removes its file, and the URLs that led to it.
  Result<void> RemoveImage(const std::string& sha256);

  /// Least recently used first, damaged or not.
  std::vector<ImageRecord> ByLastUse() const;
  std::vector<ImageRecord> WithoutUrl() const;
  /// The names of the images that are here, most recently used first: "#sha256=" with the digest,
  /// and each of the URLs.
  std::vector<std::string> NamesByLastUse() const;

 private:
  std::filesystem::path SidecarPath(const std::string& sha256) const;
  std::filesystem::path UrlPath(const std::string& url) const;
  void LoadImages();
  void LoadUrls();
  void RemoveStrays() const;

  const std::filesystem::path root_;
  std::map<std::string, ImageRecord> images_;  // by SHA-256
  std::map<std::string, UrlRecord> urls_;      // by URL
};

}  // namespace sf::images
