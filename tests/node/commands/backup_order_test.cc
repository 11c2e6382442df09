// SPDX-License-Identifier: Apache-2.0
// Backups keep their order after a clock was ahead.
#include <fmt/chrono.h>

#include <ctime>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/cluster/own_backups.h"
#include "node/commands/backup/folder.h"
#include "node/store/nodes/cluster_store.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf {
namespace {

constexpr std::time_t kOneDay = 86'400;

/// Without a `sequence`, it is a head of 0.7.0.
void WriteHead(const std::filesystem::path& path, std::time_t taken_at, std::time_t sequence = 0) {
  nlohmann::json head = {{"format", "shakenfist backup"},
                         {"version", 1},
                         {"schema", 1},
                         {"cluster", "c1"},
                         {"taken_at", fmt::format("{:%FT%T}Z", fmt::gmtime(taken_at))}};
  if (sequence != 0) head["sequence"] = sequence;
  REQUIRE(WriteWhole(path, JsonText(head) + "\n", Readable::kByOwner, Durability::kOrdinary));
}

TEST_CASE("BackupFolder: the newest backup is the last one written, whatever its date") {
  const test::TestDirectory root;
  const BackupFolder folder(root.path());
  const std::time_t now = std::time(nullptr), next_year = now + 365 * kOneDay;
  WriteHead(root / "numbered.backup", now - 2 * kOneDay, now - 2 * kOneDay);
  WriteHead(root / "by-old-release.backup", now - kOneDay);
  CHECK(folder.NewestBackup().value() == root / "by-old-release.backup");
  WriteHead(root / "misdated.backup", next_year);
  CHECK_THAT(folder.NewestBackup().error().message, Catch::Matchers::Contains("in the future"));
  WriteHead(root / "last.backup", now, next_year + 1);
  CHECK(folder.NewestBackup().value() == root / "last.backup");
}

TEST_CASE("OwnBackups: one that was misdated to today does not count as today's") {
  const test::TestDirectory storage;
  Config config;
  config.storage_path = storage.path();
  config.node_ip = "127.0.0.1";
  config.sql.hosts = {{config.node_ip, store::kOwnDatabasePort}};
  REQUIRE(MakeFolder(storage / "backups", Readable::kByOwner));
  const auto write = [&](std::time_t time, std::time_t sequence) {
    WriteHead(storage / fmt::format("backups/c1-{:%F}-daily.backup", fmt::gmtime(time)), time,
              sequence);
  };
  const std::time_t now = std::time(nullptr);
  write(now, now);
  write(now - kOneDay, now + 1);
  CHECK(IsBackupDue(config, "c1"));
  write(now, now + 2);
  CHECK_FALSE(IsBackupDue(config, "c1"));
}

}  // namespace
}  // namespace sf
