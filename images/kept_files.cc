// SPDX-License-Identifier: Apache-2.0
#include "images/kept_files.h"

#include "images/image_file.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/test_point.h"
#include "node/base/uuid.h"

namespace sf::images {

namespace fs = std::filesystem;

std::set<fs::path> BackingFilesIn(const fs::path& directory) {
  std::set<fs::path> images;
  for (const fs::path& file : ListFolder(directory)) {
    if (file.extension() != ".qcow2") continue;
    if (const auto image = ReadBackingFile(file).value_or(std::nullopt)) images.insert(*image);
  }
  return images;
}

std::set<std::string> KeptFiles::List() const {
  std::set<std::string> uuids;
  for (const fs::path& directory : ListFolder(root_)) {
    if (IsUuid(directory.filename().string())) uuids.insert(directory.filename());
  }
  return uuids;
}

KeptFiles::Contents KeptFiles::Total() const {
  const std::lock_guard lock(mutex_);
  const std::set<std::string> uuids = List();
  std::erase_if(measured_, [&uuids](const auto& one) { return !uuids.contains(one.first); });
  Contents total;
  for (const std::string& uuid : uuids) {
    const auto [entry, is_new] = measured_.try_emplace(uuid);
    Contents& contents = entry->second;
    if (is_new) {
      for (const fs::path& file : ListFolder(PathOf(uuid))) contents.bytes += AllocatedBytes(file);
      contents.images = BackingFilesIn(PathOf(uuid));
    }
    total.bytes += contents.bytes;
    total.images.insert_range(contents.images);
  }
  return total;
}

Result<void> KeptFiles::Add(const fs::path& directory, const std::string& uuid) const {
  TRY(MakeFolder(root_, Readable::kByOwner));
  TRY(ReplaceFile(directory, PathOf(uuid), Durability::kOrdinary));
  TestPoint("kept", "move_in");
  return {};
}

Result<void> KeptFiles::MoveOut(const std::string& uuid, const fs::path& directory) const {
  const std::lock_guard lock(mutex_);
  measured_.erase(uuid);
  TRY(ReplaceFile(PathOf(uuid), directory, Durability::kLasting));
  TestPoint("kept", "move_out");
  return {};
}

Result<void> KeptFiles::Remove(const std::string& uuid) const { return RemoveAll(PathOf(uuid)); }

}  // namespace sf::images
