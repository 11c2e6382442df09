// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/list.h"

#include <fmt/chrono.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <string>
#include <tuple>
#include <vector>

#include "node/base/file.h"
#include "node/base/table.h"
#include "node/commands/backup/contents.h"
#include "node/commands/backup/folder.h"
#include "node/commands/backup/verification.h"

namespace sf {
namespace {

/// Returns the images of all backups, each once, sorted by owner, name and date.
std::vector<SavedImage> DistinctImages(const std::vector<BackupContents>& backups) {
  std::vector<SavedImage> images;
  for (const BackupContents& backup : backups)
    images.insert(images.end(), backup.images.begin(), backup.images.end());
  const auto key = [](const SavedImage& image) {
    return std::tie(image.owner, image.name, image.created_at, image.kind, image.device,
                    image.layers.front().sha256);
  };
  std::ranges::sort(images, {}, key);
  const auto same = [&](const SavedImage& a, const SavedImage& b) { return key(a) == key(b); };
  images.erase(std::unique(images.begin(), images.end(), same), images.end());
  return images;
}

}  // namespace

Result<void> ListSavedImages(const std::filesystem::path& directory) {
  if (::access(directory.c_str(), R_OK | X_OK) != 0) return FailErrno("read", directory);
  const BackupFolder folder(directory);
  const BackupCatalog catalog = folder.ReadCatalog();
  if (catalog.backups.empty() && catalog.is_whole)
    return Fail(Code::kNotFound, "{} contains no *.backup files", directory.string());
  const DamagedFiles damaged = KnownDamage(folder);
  const auto path_of = [&](const Blob& blob) -> std::string {
    const auto saved = folder.Find(blob);
    if (!saved) return "(missing)";
    return saved->path.string() + (damaged.contains(saved->path) ? " (damaged)" : "");
  };
  std::vector<TableRow> rows = {{"OWNER", "KIND", "NAME", "DISK", "DATE", "PATH"}};
  for (const SavedImage& image : DistinctImages(catalog.backups)) {
    if (!folder.Find(image.layers.front())) continue;
    const std::string disk = image.device.empty() ? "-" : image.device;
    const std::string date =
        fmt::format("{:%FT%TZ}", fmt::gmtime(static_cast<std::time_t>(image.created_at)));
    rows.push_back(
        {image.owner, image.kind, image.name, disk, date, path_of(image.layers.front())});
    // A thin snapshot refers to the file below it by its UUID.
    for (auto base = image.layers.begin() + 1; base != image.layers.end(); ++base)
      rows.push_back({image.owner, "base", base->uuid.value, disk, date, path_of(*base)});
  }
  fmt::print("{}", Aligned(rows));
  if (catalog.is_whole) return {};
  return Fail(Code::kCorrupt,
              "the list omits files that are referenced only by an unreadable backup");
}

}  // namespace sf
