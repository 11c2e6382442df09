// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/own_database.h"

#include <algorithm>
#include <filesystem>
#include <thread>

#include "compute/capacity.h"
#include "node/base/file.h"
#include "node/base/uuid.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/local_copy.h"
#include "node/commands/systemd_unit.h"
#include "node/daemon/settings.h"
#include "node/http/authority.h"
#include "node/process/child_process.h"
#include "node/process/own_programs.h"
#include "node/store/nodes/shared_secrets.h"

namespace sf {
namespace {

namespace fs = std::filesystem;

constexpr const char* kService = "sf-database";  // Its user has this name, too.
constexpr const char* kName = "shakenfist";
constexpr const char* kGalera = "/usr/lib/galera/libgalera_smm.so";
constexpr std::string_view kIdentitySetting = "database_identity";
constexpr std::size_t kPasswordBytes = 24;
/// A database reserves much more address space than it uses.
constexpr ChildLimits kInstallLimits{.deadline = std::chrono::hours(1),
                                     .address_space = std::uint64_t{64} << 30};

fs::path FolderOf(const Config& config) { return config.storage_path / "database"; }

std::string SettingsText(const Config& config) {
  return fmt::format(
      "# The cluster's database. `sf-node` made this file; you may add options.\n"
      "[mariadbd]\n"
      "datadir={}\n"
      "bind-address={}\n"
      "port={}\n"
      "skip-name-resolve\n"
      "# Each node opens DATABASE_CONNECTIONS.\n"
      "max_connections=1000\n"
      "max_prepared_stmt_count=65536\n",
      FolderOf(config).string(), config.node_ip, store::kOwnDatabasePort);
}

/// A silent host is given up after two seconds instead of five: with
/// one second, each of three hosts on a busy machine believed that the others were gone. A copy
/// whose disk is busy may lag by 256 changes, instead of 16, before it holds up the others.
std::string ReplicationText(const std::string& ip, int weight) {
  return fmt::format(
      "# Copies on other hosts: see docs/database.md.\n"
      "binlog_format=ROW\n"
      "innodb_autoinc_lock_mode=2\n"
      "wsrep_on=ON\n"
      "wsrep_provider={}\n"
      "wsrep_cluster_name={}\n"
      "wsrep_node_address={}:{}\n"
      "wsrep_sst_method=shakenfist\n"
      "wsrep_sst_receive_address={}:{}\n"
      "wsrep_provider_options=\"gmcast.listen_addr=tcp://{}:{};ist.recv_addr={}:{};pc.weight={};"
      "socket.ssl_key={};socket.ssl_cert={};socket.ssl_ca={};evs.keepalive_period=PT0.5S;"
      "evs.suspect_timeout=PT2S;evs.inactive_timeout=PT6S;evs.install_timeout=PT6S;"
      "gcs.fc_limit=256\"\n",
      kGalera, kName, ip, kReplicationPort, ip, kTransferPort, ip, kReplicationPort, ip,
      kMissedChangesPort, weight, kDatabaseIdentity, kDatabaseIdentity, kDatabaseIdentity);
}

/// The password has hexadecimal digits only.
std::string FirstStatements(const SqlUrl& url) {
  return fmt::format(
      "FLUSH PRIVILEGES;\n"
      "CREATE DATABASE {0};\n"
      "CREATE USER {1}@'%' IDENTIFIED BY '{2}';\n"
      "GRANT ALL ON {0}.* TO {1}@'%';\n",
      url.database, url.user, url.password);
}

Result<void> GiveToService(const fs::path& path) {
  TRY(RunChild({"systemd-sysusers", "--inline",
                fmt::format("u {} - \"Database of Shaken Fist\" /nonexistent", kService)},
               {}));
  TRY(RunChild({"chown", fmt::format("{0}:{0}", kService), path}, {}));
  return {};
}

/// The file gets its owner before its name, so that the service can read it after a power cut.
Result<void> WriteIdentity(const std::string& text) {
  const std::string next = std::string(kDatabaseIdentity) + ".new";
  TRY(WriteWhole(next, text, Readable::kByOwner, Durability::kOrdinary));
  TRY(GiveToService(next));
  TRY(ReplaceFile(next, kDatabaseIdentity, Durability::kLasting));
  return RemoveAll(kNextDatabaseIdentity);
}

/// Installs into a temporary folder, so that the final folder is always complete.
Result<void> Install(const Config& config) {
  const fs::path partial = FolderOf(config).string() + ".partial";
  const fs::path statements = FolderOf(config).string() + ".sql";
  std::error_code ignored;
  fs::remove_all(partial, ignored);
  fs::create_directory(partial, ignored);
  TRY(GiveToService(partial));
  const std::string load_profile = TRY(FindOwnProgram("load-database-profile"));
  const std::string in_profile = TRY(FindOwnProgram("in-database-profile"));
  TRY(RunChild({load_profile}, {}));
  TRY(WriteWhole(statements, FirstStatements(config.sql), Readable::kByOwner,
                 Durability::kOrdinary));
  const auto installed = RunChild(
      {in_profile, "mariadb-install-db", "--no-defaults", fmt::format("--user={}", kService),
       "--datadir=" + partial.string(), "--extra-file=" + statements.string(), "--skip-test-db",
       "--auth-root-authentication-method=socket"},
      kInstallLimits);
  fs::remove(statements, ignored);
  if (!installed) {
    return Fail(installed.error().code,
                "cannot create the database (package mariadb-server-core): {}",
                installed.error().message);
  }
  return ReplaceFile(partial, FolderOf(config), Durability::kLasting);
}

/// Returns whether the settings have changed.
Result<bool> AllowCopies(const Config& config) {
  const std::string settings = TRY(ReadWhole(kDatabaseSettings));
  if (settings.contains("\nwsrep_on") || !fs::exists(kGalera)) return false;
  TRY(WriteWhole(kDatabaseSettings,
                 settings + ReplicationText(config.node_ip, LocalCopy::kWeightOfFirst),
                 Readable::kByAll, Durability::kLasting));
  return true;
}

/// Copies need the same series of MariaDB, such as 10.11.
Result<void> CheckVersion(store::Store& store) {
  const auto series = [](const std::string& text) {
    const std::size_t begin = std::min(text.find_first_of("0123456789"), text.size());
    const std::size_t dot = text.find('.', begin);
    return text.substr(begin, text.find_first_not_of("0123456789", dot + 1) - begin);
  };
  const auto there = TRY(store.database.Query("SELECT VERSION()"));
  const auto here = RunChild({"mariadbd", "--no-defaults", "--version"}, kInstallLimits);
  if (!here || !fs::exists(kGalera)) {
    return Fail(Code::kUnavailable,
                "MariaDB is not installed here: apt install mariadb-server-core galera-4");
  }
  const std::string theirs = series(there.at(0).Text(0));
  const std::string ours = series(here->substr(std::min(here->find(" Ver "), here->size())));
  if (theirs == ours) return {};
  return Fail(Code::kConflict, "MariaDB version mismatch: this machine has {}, the cluster has {}",
              ours, theirs);
}

/// The service counts as started at once, so that it holds up no boot. This waits for the server,
/// however slow the host is, unless the service fails several times.
Result<void> StartService(UnitAction action) {
  constexpr int kFailures = 3;
  constexpr int kPollsUntilNotice = 120;
  TRY(ChangeUnit(kService, action));
  const int before = TRY(CountRestarts(kService));
  for (int polls = 1; !AskLocalCopy("SELECT 1 FROM mysql.db LIMIT 1"); ++polls) {
    if (TRY(CountRestarts(kService)) >= before + kFailures) {
      return Fail(Code::kUnavailable, "the database failed to start: see journalctl -u {}",
                  kService);
    }
    if (polls == kPollsUntilNotice)
      fmt::print(stderr, "Still waiting for the database; see journalctl -u {}.\n", kService);
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  return {};
}

}  // namespace

// Compares with the file and not with NODE_IP, which may have changed since.
bool HasOwnDatabase(const Config& config) {
  const auto settings = ReadWhole(kDatabaseSettings);
  return settings && std::ranges::any_of(config.sql.hosts, [&](const SqlUrl::Host& host) {
           return host.port == store::kOwnDatabasePort &&
                  settings->contains(fmt::format("\nbind-address={}\n", host.name));
         });
}

Result<SqlUrl> PlanOwnDatabase(const Config& config) {
  if (fs::exists(FolderOf(config))) {
    return Fail(Code::kConflict,
                "{} contains a cluster's database, but SQL_URL does not point to it: set SQL_URL, "
                "or remove the directory",
                FolderOf(config).string());
  }
  TRY(WriteWhole(kDatabaseSettings, SettingsText(config), Readable::kByAll, Durability::kLasting));
  TRY(RemoveAll(DatabasePasswordPath(config)));
  return SqlUrl{
      {{config.node_ip, store::kOwnDatabasePort}}, kName, RandomHex(kPasswordBytes), kName};
}

Result<void> StartOwnDatabase(const Config& config) {
  TRY(MakeFolders(config.storage_path));
  if (!Exists(kDatabaseIdentity)) {
    const http::CertifiedKey identity = http::CreateSharedIdentity("database");
    TRY(WriteIdentity(identity.key + identity.certificate));
  }
  if (!fs::exists(FolderOf(config))) {
    TRY(TrustDatabase(config, TRY(OwnAuthority())));
    TRY(Install(config));
  }
  const bool changed = TRY(AllowCopies(config));
  return StartService(changed ? UnitAction::kRestart : UnitAction::kStart);
}

Result<void> PublishOwnDatabase(const Config& config, store::Store& store) {
  const auto identity = ReadWhole(kDatabaseIdentity);
  if (!HasDatabase(config) || !identity) return {};
  if (const auto authority = ReadWhole(DatabaseAuthorityPath(config)))
    TRY(store.cluster.GetOrMake(store::kDatabaseAuthority, *authority));
  if (!TRY(LocalCopy::Read()).has_galera) return {};
  TRY(store.cluster.GetOrMake(kIdentitySetting, *identity));
  TRY(store.cluster.AddDatabaseHost(config.node_ip));
  FollowDatabaseHosts(config, store.database, TRY(store.cluster.DatabaseHosts()));
  return {};
}

Result<void> CopyDatabase(const Config& config, store::Store& store) {
  FollowDatabaseHosts(config, store.database, TRY(store.cluster.DatabaseHosts()));
  if (HasDatabase(config) && Exists(FolderOf(config))) return StartService(UnitAction::kStart);
  TRY(CheckVersion(store));
  TRY(store::CheckNoRotation(store.database));
  if (HasReplacedCopy(config)) TRY(RemoveOwnDatabase(config));
  if (TRY(compute::ReadDiskSpace(config.storage_path)).free_bytes < 2 * kSmallestCopyBytes) {
    return Fail(Code::kNoCapacity, "{} has less than {} MB free", config.storage_path.string(),
                2 * kSmallestCopyBytes >> 20);
  }
  std::error_code error;
  fs::create_directory(FolderOf(config), error);  // An interrupted attempt leaves an empty one.
  if (error || !ListFolder(FolderOf(config)).empty()) {
    return Fail(Code::kConflict, "{} {}", FolderOf(config).string(),
                error ? "cannot be created: " + error.message() : "already exists: remove it");
  }
  TRY(GiveToService(FolderOf(config)));
  TRY(FlushToDisk(FolderOf(config)));
  TRY(WriteIdentity(TRY(store.cluster.Get(kIdentitySetting))));
  TRY(WriteWhole(kDatabaseSettings,
                 SettingsText(config) + ReplicationText(config.node_ip, LocalCopy::kWeightOfOthers),
                 Readable::kByAll, Durability::kLasting));
  TRY(store.cluster.AddDatabaseHost(config.node_ip));
  FollowDatabaseHosts(config, store.database, TRY(store.cluster.DatabaseHosts()));
  const auto started = StartService(UnitAction::kStart);
  if (started) return {};
  (void)store.cluster.RemoveDatabaseHost(config.node_ip);
  (void)RemoveOwnDatabase(config);
  return started;
}

Result<std::string> OwnAuthority() {
  const std::string identity = TRY(ReadWhole(kDatabaseIdentity));
  return identity.substr(std::min(identity.find("-----BEGIN CERTIFICATE"), identity.size()));
}

Result<void> InstallNextIdentity() {
  if (!Exists(kNextDatabaseIdentity)) return {};
  return WriteIdentity(TRY(ReadWhole(kNextDatabaseIdentity)));
}

Result<void> RestartOwnDatabase() { return StartService(UnitAction::kRestart); }

Result<void> BeginAlone() {
  TRY(WriteWhole(kBeginAnyway, "", Readable::kByAll, Durability::kOrdinary));
  return StartService(UnitAction::kRestart);
}

bool HasReplacedCopy(const Config& config) {
  const auto copy = LocalCopy::Read();
  return IsOwnDatabase(config) && copy && copy->folder == FolderOf(config) && !copy->IsListed() &&
         (!Exists(copy->folder / "ibdata1") || copy->IsReplaced());
}

Result<void> RemoveOwnDatabase(const Config& config) {
  TRY(ChangeUnit(kService, UnitAction::kStop));
  std::error_code error;
  for (const fs::path& path : {FolderOf(config), DiskReserve(FolderOf(config)).path(),
                               fs::path(kDatabaseSettings), fs::path(kDatabaseIdentity)}) {
    if (!error) fs::remove_all(path, error);
  }
  if (error) {
    return Fail(Code::kInternal, "cannot delete the database in {}: {}", FolderOf(config).string(),
                error.message());
  }
  return {};
}

}  // namespace sf
