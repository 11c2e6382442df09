// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/save.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "compute/capacity.h"
#include "node/base/number.h"
#include "node/cluster/backup.h"
#include "node/commands/backup/checked_copy.h"
#include "node/commands/backup/contents.h"
#include "node/commands/backup/folder.h"
#include "node/commands/backup/node_files.h"
#include "node/commands/backup/retention.h"
#include "node/commands/backup/space_maker.h"
#include "node/daemon/settings.h"
#include "node/reconcile/expiry_guard.h"
#include "node/store/images/deleted_blobs.h"
#include "node/store/store.h"

namespace sf {
namespace {

/// One processor may compute a digest more slowly than the disk writes.
constexpr int kFilesAtOnce = 2;

bool IsSameDisk(const std::filesystem::path& one, const std::filesystem::path& other) {
  struct stat first = {}, second = {};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

/// Copies the files that the folder lacks or that are damaged there, and prints each failure.
class FileSaver {
 public:
  FileSaver(const Config& config, store::Store& store, const BackupFolder& folder,
            DamagedFiles damaged)
      : config_(config), store_(store), folder_(folder), damaged_(std::move(damaged)) {}

  void SaveAll(const std::vector<NeededFile>& files, SpaceMaker& space) {
    std::vector<BlobId> lacking;
    for (const NeededFile& file : files) {
      if (Lacks(folder_.Find(file.blob))) lacking.push_back(file.blob.uuid);
    }
    const store::BackupHold hold(store_.database, lacking);
    std::vector<Result<void>> results(files.size());
    std::atomic<std::size_t> next = 0;
    std::vector<std::jthread> threads(kFilesAtOnce);
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (std::size_t i = next++; i < files.size(); i = next++) results[i] = Save(files[i]);
      });
    }
    threads.clear();
    // One file at a time needs the least space, and so costs the fewest backups.
    for (std::size_t i = 0; i < files.size(); ++i) {
      if (!results[i] && results[i].error().code == Code::kNoCapacity)
        results[i] = space.Run([&] { return Save(files[i]); });
      if (results[i]) continue;
      ++failed_;
      fmt::print(stderr, "Not saved: {}: {}\n", files[i].name, results[i].error().message);
      if (results[i].error().code == Code::kUnavailable) retry_may_help_ = true;
    }
  }

  std::size_t copied() const { return copied_; }
  std::size_t failed() const { return failed_; }
  bool retry_may_help() const { return retry_may_help_; }

 private:
  bool Lacks(const std::optional<SavedFile>& saved) const {
    return !saved || damaged_.contains(saved->path);
  }

  Result<void> Save(const NeededFile& file) {
    const auto saved = folder_.Find(file.blob);
    if (!Lacks(saved)) return {};
    // Its owner may have deleted it since the run began.
    if (const auto rows = store_.blobs.List({.uuid = file.blob.uuid}); rows && rows->empty())
      return {};
    const auto bytes = static_cast<std::uint64_t>(file.blob.size);
    auto done = CheckRoom(bytes_under_way_ += bytes);
    if (done) done = CopyFromAnyNode(file.blob, saved);
    bytes_under_way_ -= bytes;
    if (done) ++copied_;
    if (done && saved) fmt::print("Replaced: {}\n", file.name);
    return done;
  }

  /// A backup must not fill the disk of the guests and the database.
  Result<void> CheckRoom(std::uint64_t bytes) const {
    if (!IsSameDisk(folder_.root(), config_.storage_path)) return {};
    const std::uint64_t free = TRY(compute::ReadDiskSpace(folder_.root())).free_bytes;
    if (free >= bytes + config_.disk_reserve_gib * kGigabyte) return {};
    return Fail(Code::kNoCapacity,
                "it would leave less than DISK_RESERVE on this node's disk; use another disk");
  }

  Result<void> CopyFromAnyNode(const Blob& blob, const std::optional<SavedFile>& replaced) const {
    auto holders = TRY(store_.image_sources.Holders(blob.uuid));
    if (holders.empty()) return Fail(Code::kNotFound, "no node has it");
    std::partition(holders.begin(), holders.end(),
                   [&](const BlobLocation& one) { return one.node == store_.self; });
    std::vector<std::string> causes;
    Code code = Code::kNotFound;
    for (const BlobLocation& holder : holders) {
      const auto target = folder_.PathOf(blob, holder.file_sha256);
      auto done = CopyChecked(SourceOnNode(config_, blob, holder), holder.file_sha256, target,
                              Readable::kByOwner);
      // Each node makes its own file of an image from a URL, so the name may differ.
      if (done && replaced && replaced->path != target) return RemoveAll(replaced->path);
      if (done || done.error().code == Code::kNoCapacity) return done;
      causes.push_back(fmt::format("node {}: {}", holder.node, done.error().message));
      if (done.error().code == Code::kUnavailable) code = Code::kUnavailable;
      if (done.error().code != Code::kCorrupt) continue;
      fmt::print(stderr, "Warning: {}\n", causes.back());
      // All holders are asked. If that fails, their scrubs find the damage later.
      (void)store_.blob_copies.AskToVerify(blob.uuid, NodeId());
    }
    return Fail(code, "{}", fmt::to_string(fmt::join(causes, "; ")));
  }

  const Config& config_;
  store::Store& store_;
  const BackupFolder& folder_;
  const DamagedFiles damaged_;
  std::atomic<std::uint64_t> bytes_under_way_ = 0;
  std::atomic<std::size_t> copied_ = 0;
  std::size_t failed_ = 0;
  bool retry_may_help_ = false;
};

void PrintUnsavedInstances(const std::vector<SavedInstance>& instances) {
  std::size_t unsaved = 0;
  for (const SavedInstance& instance : instances) {
    if (!instance.is_in_group && !instance.has_snapshot) ++unsaved;
    if (instance.is_taking_snapshot)
      fmt::print(stderr,
                 "Warning: a snapshot of {} is in progress and is not included in this backup.\n",
                 instance.name);
  }
  fmt::print("Instances outside groups without a snapshot: {}.\n", unsaved);
}

void PrintStalestSnapshot(const BackupContents& backup) {
  std::map<std::string, double> newest_by_lineage;
  for (const SavedImage& image : backup.images)
    newest_by_lineage[image.lineage] = std::max(newest_by_lineage[image.lineage], image.created_at);
  std::map<double, std::string> names_by_time;
  for (const SavedInstance& instance : backup.instances) {
    if (instance.has_snapshot && !instance.is_in_group)
      names_by_time[newest_by_lineage[instance.lineage]] = instance.name;
  }
  if (names_by_time.empty()) return;
  const auto& [time, name] = *names_by_time.begin();
  const std::chrono::seconds age(backup.taken_at - static_cast<std::time_t>(time));
  fmt::print("Longest time since an instance's last snapshot, in days: {} ({}).\n",
             std::chrono::duration_cast<std::chrono::days>(age).count(), name);
}

/// Checks the databases of all backups, and deletes the backups that have expired.
Result<void> CheckAndPrune(const BackupFolder& folder, const SaveRequest& request,
                           const BackupContents& newest, const DamagedFiles& damaged,
                           bool may_expire) {
  const bool prunes = request.prune || request.keep_days;
  if (!prunes && request.verify != VerifyScope::kAll) return {};
  const BackupCatalog catalog = folder.ReadCatalog();
  if (!catalog.is_whole) {
    // Nothing else tells which files it needs.
    return Fail(Code::kCorrupt, "a backup is unreadable{}: replace or delete the file listed above",
                prunes ? ", so nothing was pruned" : "");
  }
  if (!prunes) return {};
  const auto is_expired = [&](const BackupContents& backup) {
    if (request.keep_days)
      return may_expire && HasExpired(backup, newest.taken_at, *request.keep_days);
    return IsBackupOfRun(backup.path) && !IsBackupOfTimer(backup.path) &&
           backup.path != newest.path;
  };
  const auto is_intact = [&](const Blob& blob) { return IsIntact(folder, damaged, blob); };
  const Retention kept = PlanRetention(catalog.backups, newest.instances, is_expired, is_intact);
  if (!kept.backups.contains(newest.path))
    return Fail(Code::kUnavailable, "cannot list {}, so nothing was pruned",
                folder.root().string());
  for (const SavedImage& snapshot : kept.last_snapshots) {
    fmt::print("Kept snapshot {} of {}, because it is the newest one of disk {}.\n", snapshot.name,
               snapshot.owner, snapshot.device);
  }
  const std::size_t pruned = TRY(folder.Prune(kept));
  fmt::print("Old files deleted: {}.\n", pruned);
  return {};
}

Result<void> CheckNoDamageIsLeft(const DamagedFiles& damaged) {
  const auto left = std::ranges::count_if(damaged, Exists);
  if (left == 0) return {};
  return Fail(Code::kCorrupt,
              "this backup is complete, but earlier ones have damaged files that the cluster no "
              "longer has: {}. Replace them from another copy, or delete them",
              left);
}

}  // namespace

void WarnIfNotPrivate(const std::filesystem::path& backup) {
  struct stat status = {};
  if (::stat(backup.c_str(), &status) != 0 || (status.st_mode & (S_IRGRP | S_IROTH)) == 0) return;
  fmt::print(stderr,
             "Warning: the destination ignores chmod, so other users may read the private keys in "
             "the backup. For SMB, mount it with file_mode=0600,dir_mode=0700.\n");
}

Result<SaveOutcome> SaveCluster(const Config& config, store::Store& store,
                                const SaveRequest& request) {
  const std::string cluster_id = TRY(store.cluster.Get("id"));
  const BackupFolder folder(request.directory);
  const StorageLock lock = TRY(folder.Begin(config, cluster_id));
  if (IsSameDisk(folder.root(), "/") || IsSameDisk(folder.root(), config.storage_path)) {
    fmt::print(stderr, "Warning: {} is on this node's own disk; copy it to another machine.\n",
               folder.root().string());
  }
  DamagedFiles damaged = TRY(VerifySavedFiles(folder, request.verify));
  for (const auto& path : damaged) fmt::print(stderr, "Damaged: {}\n", path.string());
  if (request.verify == VerifyScope::kAll)
    fmt::print("Files verified: {} ({} damaged).\n", folder.Files().size(), damaged.size());

  const bool may_expire =
      request.keep_days && TRY(reconcile::ExpiryGuard::CheckOnce(store.database, store.self));
  if (request.keep_days && !may_expire)
    fmt::print("No backup expires in this run, because a clock may be wrong.\n");
  SpaceMaker space(folder, damaged, may_expire ? request.keep_days : std::nullopt);
  const BackupHead head =
      TRY(space.Run([&] { return TakeBackup(config, folder.Unfinished()); })).head;
  WarnIfNotPrivate(folder.Unfinished());
  BackupContents backup = TRY(ReadContents(folder.Unfinished()));
  FileSaver saver(config, store, folder, damaged);
  space.Protect(backup);
  saver.SaveAll(backup.files, space);
  backup.path = TRY(folder.Finish(head, /*by_timer=*/request.keep_days.has_value()));
  if (!damaged.empty()) damaged = TRY(VerifySavedFiles(folder, VerifyScope::kKnownDamage, damaged));
  fmt::print("Backed up cluster {} to {} as of {}. Files: {} ({} new).\n", cluster_id,
             folder.root().string(), head.taken_at, backup.files.size() - saver.failed(),
             saver.copied());
  PrintUnsavedInstances(backup.instances);
  PrintStalestSnapshot(backup);
  if (saver.failed() > 0) {
    // An earlier backup may have the only usable snapshot of an instance.
    return Fail(saver.retry_may_help() ? Code::kUnavailable : Code::kNotFound,
                "the backup is missing {} of {} files{}: fix the errors above or delete those "
                "images and snapshots, then rerun it",
                saver.failed(), backup.files.size(),
                request.prune || request.keep_days ? ", so nothing was pruned" : "");
  }
  TRY(store.cluster.Set(store::kSavedAt, std::to_string(backup.taken_at)));
  TRY(CheckAndPrune(folder, request, backup, damaged, may_expire));
  return SaveOutcome{backup.taken_at, CheckNoDamageIsLeft(damaged)};
}

}  // namespace sf
