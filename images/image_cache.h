// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "images/blob_files.h"
#include "images/cached_image.h"
#include "images/idle_jobs.h"
#include "images/image_file.h"
#include "images/image_index.h"
#include "images/image_ref.h"
#include "images/shared_fetches.h"
#include "images/transfer.h"
#include "node/base/result.h"

namespace sf::images {

struct ImageLimits {
  TransferLimits transfer = {};
  DiskLimits disk = {};
  std::chrono::seconds check_interval{60};   ///< how long a copy is used without asking its source
  std::chrono::seconds eviction_grace{600};  ///< time to use an image before it may be evicted
};

/// The images of this host: one qcow2 file per digest of the fetched data.
///
/// All namespaces share these files, so a digest must give nobody access. An image answers for a
/// URL only if that URL has delivered it, and for a blob only by the digest in the blob's row.
///
/// Simultaneous requests for one URL share a single download and its outcome. The source of a copy
/// is asked for changes when the copy is requested, at most once per check interval. If the source
/// fails, the copy stays usable. Files that are not accepted disk images are not cached but stored
/// as blobs. An error leaves nothing behind.
///
/// An image that is marked as damaged counts as absent, so the next fetch replaces it. Until then,
/// its file stays for the disks that are based on it.
///
/// Thread: any; Fetch() and Evict() block. Invariant: each <sha256>.qcow2 is complete and refers to
/// no other file.
class ImageCache {
 public:
  /// `files` stores files that are not disk images. Without it, such a file is an error.
  ImageCache(std::filesystem::path root, ImageLimits limits, BlobFiles* files = nullptr);

  /// Call this once, first: removes what a crash left, and reads the index.
  Result<void> Recover();

  /// Gets the route of a download before each connection, which its error prevents. The cached
  /// copy is no substitute then, because the source has not failed.
  using CheckRoute = std::function<Result<void>(const Route&)>;

  /// Calls `progress` on this thread. `stop` ends this call only: others that want the URL go on.
  /// `check` applies only if this call downloads, so callers must also judge the result's route.
  Result<CachedImage> Fetch(const ImageUrl& image, const Progress& progress,
                            const std::stop_token& stop, const CheckRoute& check = {});

  /// Adds an image whose file another node has made. `bring` writes the file to the given path,
  /// verifies its digest, and returns its record. The file is then checked like any untrusted one.
  using Bring = std::function<Result<ImageRecord>(const std::filesystem::path&)>;
  Result<void> Adopt(const Bring& bring);
  /// Records a source's answer to another node. Does nothing if the image is not here, or if this
  /// node has a newer answer.
  void Learn(const UrlRecord& told);
  /// The SHA-512 of an image, as it was fetched, if the image is here.
  void LearnSha512(const std::string& sha256, const std::string& sha512);
  /// How many SHA-512 digests became known after their images had been returned.
  std::uint64_t late_digests() const { return digested_; }
  /// The last answer of the source of `url`. If `url` ends with a checksum, it is one that matched.
  std::optional<UrlRecord> Told(const std::string& url) const;
  /// The URLs that are being fetched.
  std::set<std::string> Fetching() const { return fetches_.Urls(); }

  /// Adds the stored disk image `kept`, compressed or not, unless its digest is here already. The
  /// stored file remains; a qcow2 is then one file with two names. `bases`: the stored files that a
  /// thin snapshot adds to, the nearest first.
  Result<void> AdmitStored(const BlobFile& kept, const std::vector<std::filesystem::path>& bases,
                           const std::stop_token& stop);

  /// Looks only in the cache, and asks no server.
  std::optional<CachedImage> Find(const ImageUrl& image) const;
  /// `sha256` must come from a row or from bytes that were received, and never from a request.
  std::optional<CachedImage> FindDigest(const std::string& sha256) const;
  /// The file that QEMU should read for `image`, the path of a cached image. Each guest would
  /// inflate compressed clusters for itself. So such an image is unpacked in the background, and
  /// later calls return that copy. It is removed with the image.
  std::filesystem::path QuickestBase(const std::filesystem::path& image);

  /// The names of cached images, most recently used first: URLs, and "#sha256=" with a digest.
  std::vector<std::string> Names() const;
  std::vector<ImageRecord> Held() const;            ///< least recently used first, damaged or not
  std::vector<ImageRecord> HeldWithoutUrl() const;  ///< those that no URL has delivered lately
  /// Whether Fetch() would return at once: the image is cached, and was checked within the interval
  /// or is pinned by a checksum. `at`: whether that was so at this time, or became so since.
  bool FreshEnough(const ImageUrl& image, UnixTime at = UnixNow()) const;

  /// Makes the next Fetch() of `url` ask its source.
  void Expire(const std::string& url);
  void Touch(const std::string& sha256);

  /// Removes images, least recently used first, until `bytes_wanted` are free or no more can be
  /// removed, and returns the bytes freed. Keeps those in use, being fetched, or just returned.
  Result<std::uint64_t> Evict(std::uint64_t bytes_wanted, const std::set<std::string>& in_use);
  /// Removes the image unless it was used after `seen` was read. No disk may use it.
  Result<void> RemoveIfIdle(const ImageRecord& seen);
  /// Removes the image if it is damaged. No disk may use it.
  Result<void> RemoveDamaged(const std::string& sha256);
  /// The bytes that Evict() could free when nothing is being fetched.
  std::uint64_t Evictable(const std::set<std::string>& in_use) const;

 private:
  /// Returns the image if its source need not be asked, and notes its use.
  std::optional<CachedImage> TakeIfFresh(const ImageUrl& image);
  Result<CachedImage> FetchOrKeep(const ImageUrl& image, const Progress& progress,
                                  const std::stop_token& stop, const CheckRoute& check);
  Result<CachedImage> FetchNow(const ImageUrl& image, const std::optional<UrlRecord>& held,
                               const Progress& progress, const std::stop_token& stop,
                               const CheckRoute& check);
  /// Adds what was fetched as an image. `unpacking`: what unpacking it meanwhile came to.
  Result<void> AdmitFetched(const Transferred& body, const std::filesystem::path& part,
                            const std::filesystem::path& unpacked,
                            const Result<std::optional<std::uint64_t>>& unpacking,
                            const std::stop_token& stop);
  /// Adds the fetched data at `part` as an image, unless its digest is here already. `unchanged`:
  /// it is that data, and was not made from it.
  Result<void> Admit(const Transferred& body, const std::filesystem::path& part, bool unchanged,
                     const DiskLimits& limits, const std::stop_token& stop);
  /// Stores the fetched data at `part` unchanged. `why` is the reason why it is no disk image.
  Result<CachedImage> KeepAsFile(const Transferred& body, const std::filesystem::path& part,
                                 const Error& why, const Route& route);
  Result<void> Unpack(const CachedImage& image, const std::stop_token& stop);
  /// The path of a new directory for one incoming file.
  std::filesystem::path NewScratch();
  Result<void> Keep(const ImageRecord& record, const std::filesystem::path& file);

  // These need mutex_.
  std::optional<CachedImage> FindLocked(const ImageUrl& image) const;
  std::optional<CachedImage> FindDigestLocked(const std::string& sha256) const;
  /// What its removal frees: not the file itself if that is also a stored blob.
  std::uint64_t SpaceOf(const ImageRecord& record) const;
  bool FreshEnoughLocked(const ImageUrl& image, UnixTime at = UnixNow()) const;

  const std::filesystem::path root_;
  const ImageLimits limits_;
  BlobFiles* const files_;
  SharedFetches fetches_;
  mutable std::mutex mutex_;  // protects all below
  ImageIndex index_;
  std::uint64_t scratches_ = 0;
  std::atomic<std::uint64_t> digested_ = 0;
  std::set<std::string> examined_;  // images that QuickestBase() has begun with
  IdleJobs digests_, unpacking_;    // use all above
};

}  // namespace sf::images
