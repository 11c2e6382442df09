// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/own_backups.h"

#include <fmt/chrono.h>
#include <algorithm>
#include <ctime>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/cluster/backup.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/replica_directory.h"
#include "node/store/nodes/cluster_store.h"
#include "node/store/nodes/upgrade.h"

namespace sf {
namespace {

namespace fs = std::filesystem;

constexpr int kDays = 7;

fs::path TodaysPath(const Config& config, const std::string& cluster_id,
                    std::string_view occasion) {
  return config.storage_path / "backups" /
         fmt::format("{:.8}-{:%F}-{}.backup", cluster_id, fmt::gmtime(std::time(nullptr)),
                     occasion);
}

Result<void> BackUpTo(const Config& config, const fs::path& path) {
  TRY(MakeFolder(path.parent_path(), Readable::kByOwner));
  TRY(TakeBackup(config, path));
  log::Info("the database is backed up file={}", path.string());
  return {};
}

/// A full disk would stop the database and the guests. Earlier backups tell the size.
Result<void> CheckRoomForBackup(const Config& config, const fs::path& folder) {
  constexpr std::uintmax_t kLeftBytes = 200 << 20;
  std::error_code error;
  std::uintmax_t largest = 0;
  for (const fs::path& file : ListFolder(folder)) {
    if (const auto size = fs::file_size(file, error); !error && file.extension() == ".backup")
      largest = std::max(largest, size);
  }
  const std::uintmax_t needed = 2 * largest + kLeftBytes;
  const auto space = fs::space(config.storage_path, error);
  if (error || space.available >= needed) return {};
  return Fail(Code::kNoCapacity, "it needs {} MB of free space in {}, which has {} MB",
              needed >> 20, config.storage_path.string(), space.available >> 20);
}

}  // namespace

bool IsBackupDue(const Config& config, const std::string& cluster_id) {
  if (!HasDatabase(config)) return false;
  const fs::path today = TodaysPath(config, cluster_id, "daily");
  if (!Exists(today)) return true;
  // If another one was written after it, a clock that was ahead has given it today's date.
  const auto daily =
      ListBackups(today.parent_path(), fmt::format("{:.8}-*-daily.backup", cluster_id));
  return !daily.empty() && daily.front().path != today;
}

Result<void> KeepDailyBackups(const Config& config, const std::string& cluster_id,
                              std::optional<TrustedTime> time) {
  if (!IsBackupDue(config, cluster_id)) return {};
  Config now = config;
  RecallDatabaseHosts(now);
  const fs::path today = TodaysPath(config, cluster_id, "daily");
  TRY(CheckRoomForBackup(config, today.parent_path()));
  TRY(BackUpTo(now, today));
  if (!time) return {};
  int days = 0;
  for (const auto& [path, head] :
       ListBackups(today.parent_path(), fmt::format("{:.8}-*", cluster_id))) {
    if (days >= kDays) TRY(RemoveAll(path));
    if (path.string().ends_with("-daily.backup")) ++days;
  }
  return {};
}

Result<store::Migration> BackUpAndMigrate(const Config& config, store::Database& database) {
  TRY(store::CheckNoOutdatedNodeRuns(database, NodeId(config.node_name)));
  // The replica's watcher may have only just started.
  log::IfFailed("preparing the replica", MakeRenamesDurable(config.storage_path / "database"));
  const auto back_up = [&]() -> Result<void> {
    if (!IsOwnDatabase(config)) return {};
    const auto id = store::ClusterStore(database).Get("id");
    if (!id && id.error().code == Code::kNotFound) return {};  // `setup` was interrupted.
    if (!id) return std::unexpected(id.error());
    const std::string occasion = fmt::format("before-schema-{}", store::NewestStep());
    const fs::path path = TodaysPath(config, *id, occasion);
    if (Exists(path)) return {};  // After an interrupted migration, it is the better one.
    const auto done = BackUpTo(config, path);
    if (done) return {};
    return Fail(done.error().code, "the schema was not migrated, because the backup failed: {}",
                done.error().message);
  };
  const store::Migration migration = TRY(store::Migrate(database, back_up));
  TRY(store::ExcludeOutdatedReleases(database));
  return migration;
}

}  // namespace sf
