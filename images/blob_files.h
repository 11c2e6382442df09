// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "node/base/result.h"

namespace sf::images {

struct Digests {
  std::string sha256;
  std::string sha512;
};

/// A file that is stored exactly as it was received.
struct BlobFile {
  Digests digests;
  std::uint64_t bytes = 0;
  std::filesystem::path path;  ///< never changed
};

/// The stored blobs of this host, byte for byte: <root>/<sha256>, mode 0644. A name appears only
/// when its file is complete and on the disk. Files that a crash interrupted have no such name, and
/// are removed at the next start.
///
/// After storing a file, record it in the database at once: Reap() does not remove files that are
/// younger than `age`, which gives time for this.
///
/// Thread: any; all except Find() and NewPart() block on the disk.
class BlobFiles {
 public:
  explicit BlobFiles(std::filesystem::path root) : root_(std::move(root)) {}

  /// Call this once, first: creates the folder, and removes what a crash left.
  Result<void> Recover();

  /// A unique path for a file that will be stored, on the same file system. If the file is not
  /// stored, the caller removes it.
  std::filesystem::path NewPart();

  /// Stores the file at `part`, which must be closed. It is moved away, or removed after an error.
  /// Without `digests`, they are computed. kInvalid for a thin file: equal files are one blob, so
  /// its sender would get that blob's bases, too.
  Result<BlobFile> Keep(const std::filesystem::path& part, std::optional<Digests> digests = {});
  Result<BlobFile> KeepBytes(std::string_view bytes);
  /// Keep() for a snapshot or a replica, which may be thin. kCorrupt if its sha256 is not
  /// `expected`.
  Result<BlobFile> KeepOwn(const std::filesystem::path& part, std::optional<Digests> digests = {},
                           const std::optional<std::string>& expected = {});

  /// Nothing if the file is marked as damaged. Keep() replaces such a file.
  std::optional<std::filesystem::path> Find(const std::string& sha256) const;
  bool IsDamaged(const std::string& sha256) const;
  /// The size of every file, damaged or not, by sha256.
  Result<std::map<std::string, std::int64_t>> Files() const;
  /// The sha256 of the files that were stored since the last call.
  std::set<std::string> TakeNew();

  /// Removes a file that was last stored longer ago than `age`, if this frees its space and
  /// `permit` returns true. No file is listed or stored meanwhile, so `permit` can record it.
  Result<bool> GiveUp(const std::string& sha256, std::chrono::seconds age,
                      const std::function<Result<bool>()>& permit);

  /// Removes files not `needed` that were stored longer ago than `age`. Returns the bytes freed.
  Result<std::uint64_t> Reap(const std::set<std::string>& needed, std::chrono::seconds age);

 private:
  const std::filesystem::path root_;
  std::atomic<std::uint64_t> parts_ = 0;
  mutable std::mutex mutex_;   // for names: a file that is stored again is not reaped meanwhile
  std::set<std::string> new_;  // guarded by mutex_
};

/// Gives a file a second name, or copies it to another file system.
Result<void> LinkOrCopy(const std::filesystem::path& from, const std::filesystem::path& to);

/// Reads the whole file at `path`.
Result<Digests> DigestFile(const std::filesystem::path& path);
Result<std::string> Sha256OfFile(const std::filesystem::path& path);

}  // namespace sf::images
