// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/folder.h"

#include <fmt/chrono.h>
#include <fnmatch.h>

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <set>
#include <system_error>

#include "images/digest.h"
#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/cluster/backup.h"

namespace sf {
namespace {

constexpr std::time_t kClockTolerance = 3600;

namespace fs = std::filesystem;
using images::IsSha256;

constexpr const char* kFolderLabel = "cluster.json";
constexpr const char* kFileFolders[] = {"blobs", "images"};

nlohmann::json ReadLabel(const fs::path& root) {
  return nlohmann::json::parse(ReadWhole(root / kFolderLabel).value_or(""), nullptr,
                               /*allow_exceptions=*/false);
}

/// Whether a folder with this entry still counts as empty. A first run may have been interrupted.
bool IsInNewFolder(const fs::path& entry) {
  return entry.filename() == "lost+found" || entry.filename() == "lock" ||
         entry.stem() == kFolderLabel;
}

}  // namespace

bool IsBackupOfTimer(const fs::path& backup) {
  return ::fnmatch("*-timer-[0-9]*T[0-9]*Z.backup", backup.filename().c_str(), 0) == 0;
}

bool IsBackupOfRun(const fs::path& backup) {
  return ::fnmatch("*-[0-9]*T[0-9]*Z.backup", backup.filename().c_str(), 0) == 0;
}

Result<void> BackupFolder::CheckBelongsTo(const std::string& cluster_id) const {
  const std::string owner = TextAt(ReadLabel(root_), "cluster");
  if (owner == cluster_id) return {};
  if (!owner.empty()) {
    return Fail(Code::kConflict,
                "{} contains backups of another cluster, {}: specify a different directory",
                root_.string(), owner);
  }
  if (std::ranges::all_of(ListFolder(root_), IsInNewFolder)) return {};
  return Fail(Code::kConflict,
              "{} contains other files, but backups need a dedicated directory: specify a new one, "
              "such as {}",
              root_.string(), (root_ / "shakenfist").string());
}

Result<StorageLock> BackupFolder::Begin(const Config& config, const std::string& cluster_id) const {
  const fs::path parent = (root_ / "..").lexically_normal();
  if (!Exists(parent))
    return Fail(Code::kNotFound, "{} does not exist: mount its disk or create it", parent.string());
  TRY(CheckBelongsTo(cluster_id));
  TRY(MakeFolder(root_, Readable::kByOwner));
  auto lock = StorageLock::Take(root_);
  if (!lock && lock.error().code == Code::kConflict)
    return Fail(Code::kConflict, "another backup is writing to {}: wait for it to finish",
                root_.string());
  if (!lock) return lock;

  OptionTexts options = SharedOptions(config);
  std::erase_if(options, [](const auto& option) { return option.first.starts_with("SQL_"); });
  const std::string label = JsonText({{"cluster", cluster_id}, {"options", options}}) + "\n";
  // A run must be able to begin on a full disk.
  if (ReadWhole(root_ / kFolderLabel) != label)
    TRY(WriteWhole(root_ / kFolderLabel, label, Readable::kByOwner, Durability::kLasting));
  for (const char* const name : kFileFolders) {
    TRY(MakeFolder(root_ / name, Readable::kByOwner));
    for (const fs::path& file : ListFolder(root_ / name)) {
      if (file.extension() == ".partial") TRY(RemoveAll(file));
    }
  }
  return lock;
}

Result<fs::path> BackupFolder::Finish(const BackupHead& head, bool by_timer) const {
  std::string name =
      fmt::format("{:.8}-{}{}.backup", head.cluster_id, by_timer ? "timer-" : "", head.taken_at);
  std::erase(name, ':');  // rsync and scp would take the name for a host.
  TRY(ReplaceFile(Unfinished(), root_ / name, Durability::kLasting));
  return root_ / name;
}

// The backups go first, so that an interruption leaves none without its files.
Result<std::size_t> BackupFolder::Prune(const Retention& kept) const {
  std::vector<fs::path> old;
  for (const fs::path& file : ListFolder(root_)) {
    if (IsBackupOfRun(file) && !kept.backups.contains(file)) old.push_back(file);
  }
  // Only names are compared, so that a needed file also stays if it is damaged.
  std::set<fs::path> needed;
  for (const Blob& blob : kept.files) needed.insert(PathOf(blob, blob.sha256).replace_extension());
  for (const SavedFile& file : Files()) {
    if (!needed.contains(fs::path(file.path).replace_extension())) old.push_back(file.path);
  }
  for (const fs::path& file : old) TRY(RemoveAll(file));
  return old.size();
}

fs::path BackupFolder::PathOf(const Blob& blob, const std::string& file_sha256) const {
  if (blob.stored) return root_ / "blobs" / blob.sha256;
  return root_ / "images" / fmt::format("{}.{}", blob.sha256, file_sha256);
}

std::optional<SavedFile> BackupFolder::Find(const Blob& blob) const {
  if (blob.stored) {
    const fs::path path = PathOf(blob, blob.sha256);
    std::error_code absent;
    if (std::cmp_not_equal(fs::file_size(path, absent), blob.size)) return std::nullopt;
    return SavedFile{path, blob.sha256};
  }
  for (const fs::path& path : ListFolder(root_ / "images")) {
    const std::string digest = path.extension().string().erase(0, 1);
    if (path.stem() == blob.sha256 && IsSha256(digest)) return SavedFile{path, digest};
  }
  return std::nullopt;
}

std::vector<SavedFile> BackupFolder::Files() const {
  std::vector<SavedFile> files;
  for (const char* const name : kFileFolders) {
    for (const fs::path& path : ListFolder(root_ / name)) {
      const std::string stem = path.stem();
      const std::string digest = path.has_extension() ? path.extension().string().substr(1) : stem;
      if (IsSha256(stem) && IsSha256(digest)) files.push_back({path, digest});
    }
  }
  return files;
}

BackupCatalog BackupFolder::ReadCatalog() const {
  BackupCatalog catalog;
  for (const auto& [path, head] : ListBackups(root_)) {
    if (auto contents = ReadContents(path)) {
      catalog.backups.push_back(*std::move(contents));
    } else {
      fmt::print(stderr, "Unreadable: {}: {}\n", path.string(), contents.error().message);
      catalog.is_whole = false;
    }
  }
  return catalog;
}

bool BackupFolder::HasBackupSince(std::time_t time) const {
  if (time == 0) return Exists(root_ / kFolderLabel);
  const std::string ending = fmt::format("{:%FT%H%M%S}Z.backup", fmt::gmtime(time));
  return std::ranges::any_of(ListFolder(root_), [&](const fs::path& path) {
    const std::string name = path.filename();
    return IsBackupOfRun(path) && name.size() > ending.size() &&
           name.substr(name.size() - ending.size()) >= ending;
  });
}

Result<fs::path> BackupFolder::NewestBackup() const {
  const std::vector<ListedBackup> backups = ListBackups(root_);
  std::set<std::string> clusters;
  for (const auto& [path, head] : backups) {
    if (!head) {
      return Fail(Code::kCorrupt,
                  "{}: {}. Specify a different backup file instead of the directory", path.string(),
                  head.error().message);
    }
    clusters.insert(head->cluster_id);
  }
  if (clusters.size() != 1) {
    return Fail(Code::kNotFound, "{} contains {}: specify a backup file", root_.string(),
                clusters.empty() ? "no *.backup files" : "backups of several clusters");
  }
  const auto& [newest, head] = backups.front();
  // A newer one from another directory or an older release would rank below it.
  if (TRY(TimeOfBackup(*head)) > std::time(nullptr) + kClockTolerance) {
    return Fail(Code::kConflict,
                "{} is dated in the future, so another backup may be newer: check the clock, or "
                "specify a backup file instead of the directory",
                newest.string());
  }
  return newest;
}

OptionTexts BackupFolder::Options(const std::string& cluster_id) const {
  const nlohmann::json label = ReadLabel(root_);
  OptionTexts options;
  if (TextAt(label, "cluster") != cluster_id || !label.contains("options")) return options;
  for (const auto& option : label.at("options").items()) {
    if (option.value().is_string()) options[option.key()] = option.value().get<std::string>();
  }
  return options;
}

}  // namespace sf
