// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "images/blob_files.h"
#include "images/digest.h"
#include "node/base/result.h"

namespace sf::images {

struct UploadLimits {
  std::uint64_t max_bytes = std::uint64_t{50} << 30;
  std::function<std::uint64_t()> kept_free = [] { return 0; };  ///< bytes of the disk
};

/// Uploads in progress on this host: a file for each, in the folder of the blobs that they become.
/// They are digested while they arrive, so that the client of a long upload need not wait at its
/// end. If an upload was truncated, or began before this process, it is read again then.
///
/// Thread: any (blocks on the disk). One call at a time for each upload: others get kConflict.
class UploadFiles {
 public:
  using Sink = std::function<Result<void>(std::string_view bytes)>;
  using Source = std::function<Result<void>(const Sink&)>;

  /// It is called if the disk is too full for so many more bytes of an upload.
  using MakeRoom = std::function<void(const std::string& uuid, std::uint64_t bytes)>;

  UploadFiles(std::filesystem::path root, UploadLimits limits, MakeRoom make_room)
      : root_(std::move(root)), limits_(std::move(limits)), make_room_(std::move(make_room)) {}

  /// Call this once, first: creates the folder.
  Result<void> Recover();

  /// `expected` is how many bytes will come, if known. The limits of Append() apply to them.
  Result<void> Begin(const std::string& uuid, std::uint64_t expected = 0);
  /// Appends the data from `read`, and returns the new size. With `at`, kConflict if the size
  /// before is different. An error appends nothing: kTooLarge above the limit, kNoCapacity on a
  /// full disk. `may_grow` is asked with the new size before each piece is written.
  Result<std::uint64_t> Append(const std::string& uuid, std::optional<std::uint64_t> at,
                               const Source& read,
                               const std::function<Result<void>(std::uint64_t)>& may_grow = {});
  /// Truncates it to `bytes`. kInvalid if it has fewer.
  Result<void> Truncate(const std::string& uuid, std::uint64_t bytes);
  /// Makes a blob of it. The upload stays until Remove(), so that this can be repeated, but it
  /// takes no more data (kConflict).
  Result<BlobFile> Finish(const std::string& uuid, BlobFiles& blobs);
  Result<void> Remove(const std::string& uuid);

  /// How long ago each upload last received data.
  std::map<std::string, std::chrono::seconds> Idle() const;

 private:
  struct Running {
    bool busy = false;
    RunningDigest digest;
    std::uint64_t digested = 0;           ///< how many of its bytes, from the first
    std::optional<Digests> digests = {};  ///< once it is complete
  };

  template <class T>
  Result<T> Alone(const std::string& uuid, const std::function<Result<T>(Running&)>& body);
  Result<void> CheckRoom(const std::string& uuid, std::uint64_t size, std::uint64_t more,
                         std::uint64_t kept_free) const;
  /// kConflict if a blob was made of it.
  Result<void> CheckIsOpen(const std::string& uuid) const;
  std::filesystem::path PathOf(const std::string& uuid) const { return root_ / uuid; }

  const std::filesystem::path root_;
  const UploadLimits limits_;
  const MakeRoom make_room_;
  std::mutex mutex_;  // protects the map; an entry belongs to the thread that made it busy
  std::map<std::string, Running> running_;
};

}  // namespace sf::images
