// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/backup.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <string_view>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/release.h"
#include "node/cluster/cluster_secrets.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/one_architecture.h"
#include "node/store/dump.h"
#include "node/store/nodes/cluster_store.h"
#include "node/store/schema.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

/// A single connection, with a long timeout for statements with many rows.
store::DatabaseOptions ToPatientOptions(const Config& config) {
  store::DatabaseOptions options = ToDatabaseOptions(config);
  options.connections = 1;
  options.patience = options.statement_timeout = 60s;
  return options;
}

Result<BackupDone> WriteTo(std::FILE* file, const Config& config, std::uint64_t last_sequence = 0) {
  store::Database database(ToPatientOptions(config));
  BackupWriter writer(file);
  BackupDone done;
  TRY(store::Dump(
      database,
      [&](const store::DumpHead& head) -> Result<void> {
        done.head = {head.schema, head.cluster_id, ThisRelease(), head.taken_at};
        const auto seconds = static_cast<std::uint64_t>(TRY(TimeOfBackup(done.head)));
        done.head.sequence = std::max(last_sequence + 1, seconds);
        return writer.Begin(done.head);
      },
      [&](const store::DumpPart& part) { return writer.Add(part); }));
  TRY(writer.End());
  done.lines = writer.lines();
  return done;
}

Result<BackupHead> ReadHeadOf(const std::filesystem::path& path) {
  const BackupStream file = TRY(OpenBackup(path));
  return BackupReader(file.get()).Begin();
}

/// The backup contains the cluster's secrets.
Result<void> CheckOutputIsPrivate() {
  struct stat status = {};
  if (::fstat(STDOUT_FILENO, &status) != 0 || ::isatty(STDOUT_FILENO) != 0) {
    return Fail(Code::kInvalid, "a backup contains secrets: write it to a file, not to a terminal");
  }
  if (S_ISREG(status.st_mode) && (status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    return Fail(Code::kInvalid,
                "a backup contains secrets, but other users can read that file: run umask 077 "
                "first, or pass a file name");
  }
  return {};
}

/// Copies standard input to a private file, which can be read twice.
Result<BackupStream> SpoolInput() {
  BackupStream spool(std::tmpfile());
  std::array<char, 1 << 16> piece;
  std::size_t got = 1;
  while (spool && got > 0) {
    got = std::fread(piece.data(), 1, piece.size(), stdin);
    if (std::fwrite(piece.data(), 1, got, spool.get()) != got) break;
  }
  if (!spool || std::ferror(stdin) != 0 || got > 0 || std::fflush(spool.get()) != 0) {
    return Fail(Code::kInternal, "cannot read the backup: {}", std::strerror(errno));
  }
  std::rewind(spool.get());
  return spool;
}

/// Reads the architecture of the cluster from a checked backup, and rewinds the file.
Result<Architecture> ArchitectureOf(std::FILE* file) {
  BackupReader reader(file);
  TRY(reader.Begin());
  std::string name;
  bool in_settings = false;
  while (const auto part = TRY(reader.Next())) {
    if (part->is_object() && in_settings) break;
    if (part->is_object()) {
      in_settings = TextAt(*part, "table") == "cluster";
    } else if (in_settings && part->front() == kArchitectureSetting && part->back().is_string()) {
      name = part->back();
    }
  }
  std::rewind(file);
  return ReadArchitecture(name).value_or(Architecture::kAmd64);
}

bool KeepsPresentValue(store::InRestore fate, bool is_same_cluster) {
  using enum store::InRestore;
  switch (fate) {
    case kBackup:
    case kBackupIfFinished: return false;
    case kClusterOrBackup:
    case kCluster: return is_same_cluster;
    case kServer:
    case kServerOrTrusted: return true;
  }
  return false;
}

/// `trusted` is the certificate by which this node verifies the database, or empty.
bool AcceptsBackupValue(store::InRestore fate, const std::string& value,
                        const std::string& trusted) {
  constexpr std::string_view kLastEncryptionStage = "3";
  using enum store::InRestore;
  switch (fate) {
    case kBackup:
    case kClusterOrBackup: return true;
    case kBackupIfFinished: return value >= kLastEncryptionStage;
    case kServerOrTrusted: return !trusted.empty() && value.contains(trusted);
    case kCluster:
    case kServer: return false;
  }
  return false;
}

/// Returns the settings that do not come from the backup of `cluster_id`.
store::SettingValues ReadKeptSettings(const Config& config, store::Database& database,
                                      const std::string& cluster_id) {
  // The database may have no tables.
  auto kept = database.OnOneConnection<store::SettingValues>(store::ReadAllSettings)
                  .value_or(store::SettingValues());
  const bool is_same_cluster = kept.contains("id") && kept.at("id") == cluster_id;
  std::erase_if(kept, [&](const auto& row) {
    return !KeepsPresentValue(store::DescribeSetting(row.first).in_restore, is_same_cluster);
  });
  if (const auto known = RecallSecrets(config); known && known->cluster_id == cluster_id) {
    kept.try_emplace("token_secret", known->token_secret);
    if (config.gossip_key_file.empty()) kept.try_emplace("gossip_keys", ToString(known->keys));
  }
  return kept;
}

Result<void> WriteKeptSettings(const Config& config, store::Database& database,
                               const store::SettingValues& kept) {
  // An older schema has no room for the rows about the database.
  if (IsOwnDatabase(config)) TRY(store::Migrate(database));
  const std::string trusted = ReadWhole(DatabaseAuthorityPath(config)).value_or("");
  const auto is_dropped = [&](const store::Setting& setting, const std::string& value) {
    return !AcceptsBackupValue(setting.in_restore, value, trusted);
  };
  return database.Transaction<void>([&](store::Session& session) -> Result<void> {
    TRY(store::DeleteSettingsIf(session, is_dropped));
    for (const auto& [name, value] : kept)
      TRY(session.Execute("REPLACE INTO cluster (name, value) VALUES (?, ?)", name, value));
    return {};
  });
}

}  // namespace

Result<BackupDone> TakeBackup(const Config& config, const std::string& target) {
  if (target == "-") {
    TRY(CheckOutputIsPrivate());
    return WriteTo(stdout, config);
  }
  std::error_code none;
  if (std::filesystem::exists(target, none) && !std::filesystem::is_regular_file(target, none)) {
    return Fail(Code::kInvalid,
                "{} is not a regular file; to write to standard output, pass '-'. For a directory, "
                "use --to",
                target);
  }
  // The file that a link leads to is replaced, and not the link.
  const std::string place = std::filesystem::weakly_canonical(target, none).string();
  std::error_code unknown;
  const auto earlier = ListBackups(std::filesystem::absolute(target, unknown).parent_path());
  BackupDone done;
  const auto fill = [&](File& file) -> Result<void> {
    const BackupStream stream(::fdopen(::fcntl(file.descriptor(), F_DUPFD_CLOEXEC, 0), "w"));
    if (!stream) return FailErrno("write", target);
    done = TRY(WriteTo(stream.get(), config, earlier.empty() ? 0 : earlier.front().sequence()));
    return {};
  };
  TRY(WriteWhole(none ? target : place, fill, Readable::kByOwner, Durability::kLasting));
  return done;
}

std::vector<ListedBackup> ListBackups(const std::filesystem::path& directory,
                                      const std::string& pattern) {
  std::vector<ListedBackup> backups;
  for (const std::filesystem::path& path : ListFolder(directory)) {
    std::error_code unknown;
    // Opening a FIFO would block.
    if (::fnmatch(pattern.c_str(), path.filename().c_str(), 0) == 0 &&
        !std::filesystem::is_fifo(path, unknown))
      backups.push_back({path, ReadHeadOf(path)});
  }
  std::ranges::sort(backups, std::greater(), [](const ListedBackup& backup) {
    return std::pair(backup.sequence(), backup.path);
  });
  return backups;
}

Result<BackupStream> OpenBackup(const std::string& source) {
  if (source == "-") return SpoolInput();
  BackupStream file(std::fopen(source.c_str(), "re"));
  if (file) return file;
  return Fail(Code::kNotFound, "cannot read {}: {}", source, std::strerror(errno));
}

Result<BackupHead> CheckRestorable(const Config& config, std::FILE* file) {
  BackupHead head = TRY(CheckBackup(file));
  if (head.schema > store::NewestStep()) {
    return Fail(Code::kConflict,
                "the backup has schema version {}, but this sf-node supports up to {}: restore it "
                "with the newest release that the cluster ran (release {} created the backup)",
                head.schema, store::NewestStep(), head.release);
  }
  const Architecture architecture = TRY(ArchitectureOf(file));
  if (architecture != config.guest_architecture) {
    return Fail(Code::kConflict,
                "the backup is from a cluster with {0} guests, but this node runs {1} guests: "
                "restore it on an {0} machine",
                ToString(architecture), ToString(config.guest_architecture));
  }
  return head;
}

Result<BackupHead> RestoreBackup(const Config& config, const std::string& source, bool replace,
                                 const BackupFilter& keeps) {
  const BackupStream file = TRY(OpenBackup(source));
  BackupHead head = TRY(CheckRestorable(config, file.get()));
  store::Database database(ToPatientOptions(config));
  const store::SettingValues kept = ReadKeptSettings(config, database, head.cluster_id);
  BackupReader reader(file.get());
  TRY(reader.Begin());
  const auto next_kept = [&] {
    auto part = reader.Next();
    while (keeps && part && *part && !keeps(head, **part)) part = reader.Next();
    return part;
  };
  TRY(store::Load(database, head.schema, replace, next_kept));
  TRY(WriteKeptSettings(config, database, kept));
  return head;
}

}  // namespace sf
