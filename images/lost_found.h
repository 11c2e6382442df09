// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "node/base/result.h"

namespace sf::images {

/// A node notes this about an instance or a stored blob while a row still describes it.
struct Nameplate {
  std::string name;  ///< It includes the namespace.
  std::vector<std::string> bases =
      {};  ///< These are the digests of the blobs below a thin snapshot, nearest first.
};

/// Describes one folder in lost-found.
struct LostEntry {
  std::string id;  ///< The folder's name is `object`, followed by a number if that name was taken.
  std::string object;  ///< This is the UUID of an instance, or the digest of a blob.
  bool is_instance = false;
  Nameplate plate;
  std::string reason;
  /// Only release 0.7.0 gave entries a time, after an undo or a deadline. The node turns them into
  /// kept disks, or else deletes them after it. All others stay until the operator deletes them.
  std::optional<std::chrono::seconds> left = {};
  std::uint64_t bytes = 0;   ///< The bases do not count.
  bool is_for_undo = false;  ///< The rows decide how long it stays, and not `left`.
};

/// Manages STORAGE_PATH/lost-found, which holds disks and stored blobs that were set aside. An
/// entry has hard links to its bases, so it needs no other file. One rename adds an entry or takes
/// it out.
///
/// Thread: any (blocks), one at a time for each object.
class LostFound {
 public:
  /// Call Age() at this interval. It rewrites a file for each entry.
  static constexpr std::chrono::minutes kAgePeriod{10};

  explicit LostFound(const std::filesystem::path& storage)
      : storage_(storage), root_(storage / "lost-found") {}

  /// Reads the nameplate of an object that is in its usual place.
  std::optional<Nameplate> FindNameplate(const std::string& object) const;
  Result<void> PutNameplate(const std::string& object, const Nameplate& plate) const;
  /// Removes the nameplates of blobs that are not here any more.
  void PruneNameplates() const;

  /// Moves the folder of an instance here, which has its UUID as its name. Its guest must be off.
  Result<LostEntry> AddInstance(const std::filesystem::path& folder,
                                const std::string& reason) const;
  /// Links the file of a stored blob here. The caller removes its usual name.
  Result<LostEntry> AddBlob(const std::string& sha256, const std::string& reason) const;

  /// Returns the entries sorted by object, and those of one object from old to new.
  std::vector<LostEntry> List() const;
  std::optional<LostEntry> FindNewest(const std::string& object) const;
  std::filesystem::path PathOf(const LostEntry& entry) const { return root_ / entry.id; }
  /// Makes the entry of an instance the folder `home`, and returns its bases to the cache.
  Result<void> MoveOut(const LostEntry& entry, const std::filesystem::path& home) const;
  /// Returns the files to their usual places, with the bases of disks.
  Result<void> PutBack(const LostEntry& entry) const;
  /// Makes the newest entry of instance `old` the folder of instance `heir`. It can be repeated.
  /// kNotFound if there is neither.
  Result<void> HandOver(const std::string& old, const std::string& heir) const;
  /// Writes a new file that refers to no other: a disk or a snapshot as qcow2, an upload as it
  /// came. `disk` counts from 0.
  Result<void> Export(const LostEntry& entry, int disk, const std::filesystem::path& to) const;
  /// Makes an entry for an undo one that stays.
  Result<void> Keep(const LostEntry& entry, const std::string& reason) const;
  Result<void> Delete(const LostEntry& entry) const;
  /// Subtracts `elapsed` from the time of each expired instance, and deletes those whose time is
  /// over.
  Result<void> Age(std::chrono::seconds elapsed) const;

 private:
  std::filesystem::path NameplatePath(const std::string& object) const;
  Result<LostEntry> Add(const std::filesystem::path& folder, const std::string& object,
                        const std::string& record) const;

  const std::filesystem::path storage_;
  const std::filesystem::path root_;
};

}  // namespace sf::images
