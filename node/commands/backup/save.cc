// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/save.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "compute/capacity.h"
#include "node/base/number.h"
#include "node/cluster/backup.h"
#include "node/commands/backup/checked_copy.h"
#include "node/commands/backup/contents.h"
#include "node/commands/backup/folder.h"
#include "node/commands/backup/node_files.h"
#include "node/daemon/settings.h"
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

/// Copies the files that the folder lacks, and prints each failure.
class FileSaver {
 public:
  FileSaver(const Config& config, const store::Store& store, const BackupFolder& folder)
      : config_(config), store_(store), folder_(folder) {}

  void SaveAll(const std::vector<NeededFile>& files) {
    std::atomic<std::size_t> next = 0;
    std::vector<std::jthread> threads(kFilesAtOnce);
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (std::size_t i = next++; i < files.size(); i = next++) Save(files[i]);
      });
    }
  }

  std::size_t copied() const { return copied_; }
  std::size_t failed() const { return failed_; }

 private:
  void Save(const NeededFile& file) {
    if (folder_.Find(file.blob)) return;
    // Its owner may have deleted it since the run began.
    if (const auto rows = store_.blobs.List({.uuid = file.blob.uuid}); rows && rows->empty())
      return;
    const auto bytes = static_cast<std::uint64_t>(file.blob.size);
    auto done = CheckRoom(bytes_under_way_ += bytes);
    if (done) done = CopyFromAnyNode(file.blob);
    bytes_under_way_ -= bytes;
    ++(done ? copied_ : failed_);
    if (!done) fmt::print(stderr, "Not saved: {}: {}\n", file.name, done.error().message);
  }

  /// A backup must not fill the disk of the guests and the database.
  Result<void> CheckRoom(std::uint64_t bytes) const {
    if (!IsSameDisk(folder_.root(), config_.storage_path)) return {};
    const std::uint64_t free = TRY(compute::ReadDiskSpace(folder_.root())).free_bytes;
    if (free >= bytes + config_.disk_reserve_gib * kGigabyte) return {};
    return Fail(Code::kNoCapacity,
                "it would leave less than DISK_RESERVE on this node's disk; use another disk");
  }

  Result<void> CopyFromAnyNode(const Blob& blob) const {
    auto holders = TRY(store_.image_sources.Holders(blob.uuid));
    if (holders.empty()) return Fail(Code::kNotFound, "no node has it");
    std::partition(holders.begin(), holders.end(),
                   [&](const BlobLocation& one) { return one.node == store_.self; });
    std::vector<std::string> causes;
    for (const BlobLocation& holder : holders) {
      auto done = CopyChecked(SourceOnNode(config_, blob, holder), holder.file_sha256,
                              folder_.PathOf(blob, holder.file_sha256), Readable::kByOwner);
      if (done || done.error().code == Code::kNoCapacity) return done;
      causes.push_back(fmt::format("node {}: {}", holder.node, done.error().message));
      if (done.error().code == Code::kCorrupt) fmt::print(stderr, "Warning: {}\n", causes.back());
    }
    return Fail(Code::kUnavailable, "{}", fmt::to_string(fmt::join(causes, "; ")));
  }

  const Config& config_;
  const store::Store& store_;
  const BackupFolder& folder_;
  std::atomic<std::uint64_t> bytes_under_way_ = 0;
  std::atomic<std::size_t> copied_ = 0;
  std::atomic<std::size_t> failed_ = 0;
};

}  // namespace

Result<void> SaveCluster(const Invocation& invocation) {
  const Config& config = invocation.config;
  const auto store = OpenStore(config);
  const std::string cluster_id = TRY(store->cluster.Get("id"));
  const BackupFolder folder(invocation.backup_folder);
  const StorageLock lock = TRY(folder.Begin(config, cluster_id));
  if (IsSameDisk(folder.root(), "/") || IsSameDisk(folder.root(), config.storage_path)) {
    fmt::print(stderr, "Warning: {} is on this node's own disk, so copy it elsewhere.\n",
               folder.root().string());
  }
  const std::time_t began = std::time(nullptr);
  const BackupHead head = TRY(TakeBackup(config, folder.Unfinished())).head;
  const std::vector<NeededFile> files = TRY(ReadContents(folder.Unfinished())).files;
  FileSaver saver(config, *store, folder);
  saver.SaveAll(files);
  const std::filesystem::path backup = TRY(folder.Finish(head));
  fmt::print("The cluster {} is saved in {}, as of {}. Files: {}, of which {} new.\n", cluster_id,
             folder.root().string(), head.taken_at, files.size() - saver.failed(), saver.copied());
  if (saver.failed() > 0) {
    // An earlier backup may have the only usable snapshot of an instance.
    return Fail(Code::kUnavailable,
                "the backup lacks {} of {} files{}: mend the causes above, or delete those images "
                "and snapshots, and repeat it",
                saver.failed(), files.size(), invocation.prune ? ", so nothing is pruned" : "");
  }
  if (invocation.prune) {
    const std::size_t pruned = TRY(folder.Prune(backup, files));
    fmt::print("Old files deleted: {}.\n", pruned);
  }
  return store->cluster.Set(store::kSavedAt, std::to_string(began));
}

}  // namespace sf
