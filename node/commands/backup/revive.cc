// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/revive.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "images/blob_files.h"
#include "images/image_index.h"
#include "images/integrity.h"
#include "node/base/file.h"
#include "node/cluster/backup.h"
#include "node/cluster/cluster_secrets.h"
#include "node/commands/backup/checked_copy.h"
#include "node/commands/backup/folder.h"
#include "node/commands/backup/node_files.h"
#include "node/commands/backup/revoked_access.h"
#include "node/commands/backup/schedule.h"
#include "node/commands/notify.h"
#include "node/commands/systemd_unit.h"
#include "node/commands/user_settings.h"
#include "node/daemon/settings.h"
#include "node/daemon/storage_lock.h"
#include "node/notify/channels.h"
#include "node/store/revival.h"
#include "node/store/schema.h"
#include "node/store/store.h"

namespace sf {
namespace {

namespace fs = std::filesystem;

/// The file names the database that a revival has found empty. Only there may it drop tables.
fs::path RevivalMark(const Config& config) { return config.storage_path / "reviving"; }

Result<void> ClaimEmptyDatabase(const Config& config) {
  const std::string database = WithoutPassword(config.sql);
  if (ReadWhole(RevivalMark(config)) == database) return {};
  if (TRY(store::HasTables(OpenStore(config)->database))) {
    return Fail(Code::kConflict,
                "the database {} is not empty: specify an empty one with --sql-url, or first run "
                "sudo sf-node clear-host --all",
                database);
  }
  return WriteWhole(RevivalMark(config), database, Readable::kByOwner, Durability::kLasting);
}

Result<void> ReviveFile(const Config& config, const BackupFolder& folder, const Blob& blob) {
  const fs::path place = PathOnThisNode(config, blob);
  const auto saved = folder.Find(blob);
  // After an interruption, an image may lack its record.
  if ((blob.stored || !saved) && images::VerifyFile(place).value_or(false)) return {};
  if (!saved) return Fail(Code::kNotFound, "missing from {}", folder.root().string());
  TRY(CopyChecked(SourceOfFile(saved->path), saved->sha256, place, Readable::kByAll));
  if (blob.stored) return {};
  const File file = TRY(File::OpenForReading(place));
  const std::uint64_t bytes = TRY(file.Size());
  images::ImageIndex cache(config.storage_path / "images");
  return cache.PutImage({.sha256 = blob.sha256,
                         .sha512 = blob.sha512,
                         .fetched_bytes = static_cast<std::uint64_t>(blob.fetched_size),
                         .file_sha256 = saved->sha256,
                         .file_bytes = bytes,
                         .virtual_bytes = static_cast<std::uint64_t>(blob.virtual_size),
                         .source_format = blob.source_format,
                         .fetched_at = blob.fetched_at});
}

/// Returns the blobs whose files are here now. The daemon may run.
Result<std::vector<Blob>> ReviveFiles(const Config& config, const Revival& revival) {
  TRY(MakeFolder(config.storage_path / "blobs", Readable::kByAll));
  std::vector<Blob> here;
  const BackupFolder folder(revival.backup.parent_path());
  for (const NeededFile& file : revival.files) {
    const auto done = ReviveFile(config, folder, file.blob);
    if (done) {
      here.push_back(file.blob);
      continue;
    }
    const Error& error = done.error();
    if (error.code != Code::kNotFound && error.code != Code::kCorrupt)
      return Fail(error.code, "{}. Fix the problem and rerun this command", error.message);
    fmt::print(stderr, "Not restored: {}: {}\n", file.name, error.message);
  }
  fmt::print("Files restored: {} of {}.\n", here.size(), revival.files.size());
  return here;
}

/// The daemon reports its files only some time after its start, and a rebuild would be refused.
Result<void> RecordRevivedFiles(const Config& config, store::Store& store) {
  images::ImageIndex cache(config.storage_path / "images");
  TRY(cache.Load());
  store::HeldFiles held;
  for (const images::ImageRecord& image : cache.ByLastUse())
    held.cached[image.sha256] = {static_cast<std::int64_t>(image.file_bytes), image.file_sha256};
  const auto stored = TRY(images::BlobFiles(config.storage_path / "blobs").Files());
  for (const auto& [sha256, bytes] : stored) held.stored[sha256] = {bytes, sha256};
  return store.blobs.RecordHeld(store.self, [&]() -> Result<store::HeldFiles> { return held; });
}

/// A drill must not feed the monitor of the real cluster.
Result<void> PauseHeartbeat(store::Store& store) {
  auto targets = notify::DecodeTargets(TRY(store.cluster.GetOrEmpty(store::kNotifications)));
  if (targets.heartbeat.empty()) return {};
  targets.paused_heartbeat = std::exchange(targets.heartbeat, "");
  TRY(store.cluster.Set(store::kNotifications, EncodeTargets(targets)));
  fmt::print(
      "The heartbeat is paused. Unless this is a drill, run: sudo sf-node notify --heartbeat "
      "resume\n");
  return {};
}

}  // namespace

Result<Revival> PlanRevival(const Invocation& invocation, const std::filesystem::path& backup) {
  // The rebuild of such an instance would delete its disks.
  const fs::path instances = invocation.config.storage_path / "instances";
  if (!RecallSecrets(invocation.config) && !ListFolder(instances).empty())
    return Fail(Code::kConflict, "{} contains instance disks: move them elsewhere first",
                instances.string());
  Revival revival;
  std::error_code unknown;
  revival.backup = fs::absolute(backup, unknown);
  if (fs::is_directory(revival.backup, unknown))
    revival.backup = TRY(BackupFolder(revival.backup).NewestBackup());
  const BackupStream file = TRY(OpenBackup(revival.backup));
  const auto head = CheckRestorable(invocation.config, file.get());
  if (!head)
    return Fail(head.error().code, "{}: {}", revival.backup.string(), head.error().message);
  revival.head = *head;
  BackupContents contents = TRY(ReadContents(revival.backup));
  revival.files = std::move(contents.files);

  OptionTexts saved = std::move(contents.options);
  saved.merge(BackupFolder(revival.backup.parent_path()).Options(head->cluster_id));
  for (const auto& [name, own] : SharedOptions(invocation.config)) {
    if (saved.contains(name) && saved[name] != own && !invocation.given.contains(name))
      revival.options[name] = saved[name];
  }
  return revival;
}

void PrintRevival(const Config& config, const Revival& revival) {
  const BackupFolder folder(revival.backup.parent_path());
  std::size_t found = 0;
  std::int64_t bytes = 0;
  for (const NeededFile& file : revival.files) {
    if (!folder.Find(file.blob) && !Exists(PathOnThisNode(config, file.blob))) continue;
    ++found;
    bytes += file.blob.size;
  }
  fmt::print("  backup    {}, as of {}\n", revival.backup.string(), revival.head.taken_at);
  fmt::print("  files     {} of {} available ({} MB)\n", found, revival.files.size(), bytes >> 20);
  for (const auto& [name, value] : revival.options) fmt::print("  option    {}={}\n", name, value);
  fmt::print(
      "\nAll previous nodes will be deleted from the cluster. Their machines must stay off.\n\n");
}

Result<std::size_t> Revive(const Config& config, const Revival& revival) {
  TRY(MakeFolders(config.storage_path));
  const StorageLock lock = TRY(StorageLock::Take(config.storage_path));
  TRY(ClaimEmptyDatabase(config));
  fmt::print("Restoring the files and the database.\n");
  std::fflush(stdout);
  const std::size_t restored = TRY(ReviveFiles(config, revival)).size();
  TRY(RestoreWithoutRevokedAccess(config, revival.backup, /*replace=*/true));
  const auto store = OpenStore(config);
  TRY(store::Migrate(store->database));
  const std::size_t without_disks = TRY(store::ForgetMachines(*store));
  TRY(RevokeMachineKeys(*store, TRY(KeysOfDeletedMachines(*store))));
  TRY(RecordRevivedFiles(config, *store));
  TRY(FetchSecrets(config, *store));
  fmt::print("Restored cluster {} as of {}.\n", revival.head.cluster_id, revival.head.taken_at);
  if (without_disks > 0) {
    fmt::print(
        "Instances that have lost their disks: {}. For each old node: sf node recover NODE\n",
        without_disks);
  }
  fmt::print(
      "The certificate authority is the same as on the old machines. If anyone else can access "
      "them, run: sudo sf-node rotate-secrets --authority\n");
  TRY(PauseHeartbeat(*store));
  TRY(WarnOfNotificationsInDrill(*store));
  WarnOfOrphanedSchedule(config);
  TRY(RemoveAll(RevivalMark(config)));
  return revival.files.size() - restored;
}

Result<std::size_t> RestoreMissingFiles(const Config& config, Revival revival) {
  const auto store = OpenStore(config);
  std::set<std::string> missing;
  for (const StoredBlob& one : TRY(store->blobs.List({}))) {
    // The cluster may not have noticed the damage yet.
    const bool is_good = images::VerifyFile(PathOnThisNode(config, one.blob)).value_or(true);
    if (one.blob.is_missing || !is_good) missing.insert(one.blob.sha256);
  }
  std::erase_if(revival.files,
                [&](const NeededFile& file) { return !missing.contains(file.blob.sha256); });
  const std::vector<Blob> restored = TRY(ReviveFiles(config, revival));
  for (const Blob& blob : restored) {
    if (blob.stored) TRY(store->blobs.Store(store->self, blob));
  }
  // The daemon reads its cache of images only when it starts.
  if (!std::ranges::all_of(restored, &Blob::stored))
    TRY(ChangeUnit("sf-node", UnitAction::kRestart));
  return revival.files.size() - restored.size();
}

Result<void> CheckNotReviving(const Config& config) {
  if (!Exists(RevivalMark(config))) return {};
  return Fail(Code::kConflict,
              "sf-node setup --from was interrupted on this machine: rerun it, or undo it with "
              "sudo sf-node clear-host --all");
}

}  // namespace sf
