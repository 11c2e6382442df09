// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/backup.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <map>
#include <string_view>
#include <vector>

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

Result<BackupDone> WriteTo(std::FILE* file, const Config& config) {
  store::Database database(ToPatientOptions(config));
  BackupWriter writer(file);
  BackupDone done;
  TRY(store::Dump(
      database,
      [&](const store::DumpHead& head) {
        done.head = {head.schema, head.cluster_id, ThisRelease(), head.taken_at};
        return writer.Begin(done.head);
      },
      [&](const store::DumpPart& part) { return writer.Add(part); }));
  TRY(writer.End());
  done.lines = writer.lines();
  return done;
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

/// Settings that do not come from the backup, by their names.
using KeptSettings = std::map<std::string, std::string>;

/// The rows about the database itself, such as the hosts of its copies.
constexpr std::string_view kOwnRows = "name LIKE 'database\\_%'";
/// A restore must not undo a rotation of the secrets, nor end scheduled backups or notifications.
constexpr std::string_view kLastingRows =
    "name IN ('gossip_keys', 'token_secret', 'authority', 'backup_schedule', 'notifications')";
/// The state of a rotation. That of the backup is out of date.
constexpr std::string_view kRotationRows = "(name = 'rotation' OR name LIKE '%\\_spare')";

KeptSettings ReadKeptSettings(const Config& config, store::Database& database,
                              const std::string& cluster_id) {
  KeptSettings kept;
  if (const auto known = RecallSecrets(config); known && known->cluster_id == cluster_id) {
    kept["token_secret"] = known->token_secret;
    if (config.gossip_key_file.empty()) kept["gossip_keys"] = ToString(known->keys);
  }
  // The database may have no tables.
  const auto rows = database.Query(
      fmt::format("SELECT name, value FROM cluster WHERE {} OR (({} OR {}) AND EXISTS"
                  " (SELECT 1 FROM cluster c WHERE c.name = 'id' AND c.value = ?))",
                  kOwnRows, kLastingRows, kRotationRows),
      cluster_id);
  for (const store::Row& row : rows.value_or(std::vector<store::Row>()))
    kept[row.Text(0)] = row.Text(1);
  return kept;
}

Result<void> WriteKeptSettings(const Config& config, store::Database& database,
                               const KeptSettings& kept) {
  // An older schema has no room for the rows about the database.
  if (IsOwnDatabase(config)) TRY(store::Migrate(database));
  // A host without a copy has no file with the database's identity, but can recognise it.
  const std::string trusted = ReadWhole(DatabaseAuthorityPath(config)).value_or("");
  return database.Transaction<void>([&](store::Session& session) -> Result<void> {
    TRY(session.Execute(
        fmt::format("DELETE FROM cluster WHERE {}"
                    " AND NOT (name = 'database_identity' AND ? AND LOCATE(?, value) > 0)",
                    kOwnRows),
        !trusted.empty(), trusted));
    TRY(session.Execute(fmt::format("DELETE FROM cluster WHERE {}", kRotationRows)));
    // Without this row, each node stays as it is. With it, a later encryption would be undone.
    TRY(session.Execute("DELETE FROM cluster WHERE name = ? AND value < '3'",
                        store::kMeshEncryption));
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
  BackupDone done;
  const auto fill = [&](File& file) -> Result<void> {
    const BackupStream stream(::fdopen(::fcntl(file.descriptor(), F_DUPFD_CLOEXEC, 0), "w"));
    if (!stream) return FailErrno("write", target);
    done = TRY(WriteTo(stream.get(), config));
    return {};
  };
  TRY(WriteWhole(none ? target : place, fill, Readable::kByOwner, Durability::kLasting));
  return done;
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

Result<BackupHead> RestoreBackup(const Config& config, const std::string& source, bool replace) {
  const BackupStream file = TRY(OpenBackup(source));
  BackupHead head = TRY(CheckRestorable(config, file.get()));
  store::Database database(ToPatientOptions(config));
  const KeptSettings kept = ReadKeptSettings(config, database, head.cluster_id);
  BackupReader reader(file.get());
  TRY(reader.Begin());
  const auto loaded =
      store::Load(database, head.schema, replace, [&reader] { return reader.Next(); });
  if (!loaded) return tl::unexpected(loaded.error());
  TRY(WriteKeptSettings(config, database, kept));
  return head;
}

}  // namespace sf
