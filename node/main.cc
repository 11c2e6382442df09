// SPDX-License-Identifier: Apache-2.0
// sf-node: reads the options and runs the subcommand.
#include <malloc.h>

#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "compute/kvm_probe.h"
#include "compute/pci_host.h"
#include "node/base/uuid.h"
#include "node/cluster/backup.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/key_rotation.h"
#include "node/cluster/own_backups.h"
#include "node/commands/backup/list.h"
#include "node/commands/backup/restore.h"
#include "node/commands/backup/save.h"
#include "node/commands/backup/schedule.h"
#include "node/commands/clear_host.h"
#include "node/commands/database/close_database.h"
#include "node/commands/database/database_copies.h"
#include "node/commands/database/move_database.h"
#include "node/commands/database/own_database.h"
#include "node/commands/database/run_database.h"
#include "node/commands/encrypt.h"
#include "node/commands/firewall_check.h"
#include "node/commands/host_check.h"
#include "node/commands/lost_found.h"
#include "node/commands/members.h"
#include "node/commands/notify.h"
#include "node/commands/report.h"
#include "node/commands/restart_check.h"
#include "node/commands/rotate_secrets.h"
#include "node/commands/setup.h"
#include "node/commands/verify.h"
#include "node/control/access/keys.h"
#include "node/daemon/certificates.h"
#include "node/daemon/daemon.h"
#include "node/daemon/settings.h"
#include "node/daemon/storage_checks.h"
#include "node/options/config.h"
#include "node/options/late_network.h"
#include "node/store/schema.h"

namespace sf {
namespace {

constexpr std::size_t kSystemKeyBytes = 24;

/// By default, glibc keeps a heap for each of our about forty threads, as large as its largest job
/// needed, and after a few large blocks keeps those as well: 20 MB of unused memory.
///
/// libnftables allocates and frees several blocks of 128 KiB for each command. The thresholds keep
/// these in the heap, because new pages from the kernel would double the cost of a command.
void KeepHeapsSmall() {
  mallopt(M_ARENA_MAX, 2);
  mallopt(M_MMAP_THRESHOLD, 256 << 10);
  mallopt(M_TRIM_THRESHOLD, 2 << 20);
}

Result<void> RunDaemon(Config config) {
  const auto daemon = TRY(Daemon::Build(config));
  RecallCertificate(config);  // The first start may have issued it.
  // Runs in parallel to the daemon, because some checks take seconds.
  const std::jthread check([&config] { LogFindings(CheckHost(config)); });
  return daemon->Run();
}

Result<void> MigrateSchema(const Config& config) {
  const store::Migration done = TRY(BackUpAndMigrate(config, OpenStore(config)->database));
  if (done.from == done.to) {
    fmt::print("The schema is up to date: version {}.\n", done.to);
  } else {
    fmt::print("The schema was migrated from version {} to {}.\n", done.from, done.to);
  }
  return {};
}

Result<void> BootstrapSystemKey(const Invocation& invocation) {
  const auto store = OpenStore(invocation.config);
  TRY(BackUpAndMigrate(invocation.config, store->database));
  if (!invocation.plain)
    TRY(EncryptNewCluster(invocation.config, *store, invocation.allow_plain_mesh));
  const std::string secret = invocation.system_key.value_or(RandomHex(kSystemKeyBytes));
  TRY(store->namespaces.PutKey(kSystemNamespace,
                               TRY(control::MakeKey(invocation.key_name, secret))));
  if (invocation.system_key) {
    fmt::print("Added key {} to namespace system.\n", invocation.key_name);
  } else {
    fmt::print("{}\n", secret);
  }
  return {};
}

Result<void> Check(const Config& config) {
  auto findings = CheckHost(config);
  AddSelfTest(config, findings);
  for (const Finding& finding : CheckRestarts(config)) findings.push_back(finding);
  fmt::print("{}", ToTable(findings));
  if (!AllWell(findings)) return Fail(Code::kUnavailable, "see the lines marked FAILED");
  return {};
}

Result<void> Clear(const Config& config) {
  for (const std::string& done : TRY(ClearHost(config))) fmt::print("removed: {}\n", done);
  fmt::print("Nothing of node {} is left on this host, except {}.\n", config.node_name,
             config.storage_path.string());
  return {};
}

Result<void> RotateKey(const Config& config) {
  TRY(RotateClusterKey(*OpenStore(config),
                       [](const std::string& done) { fmt::print("{}\n", done); }));
  fmt::print("Rotated the cluster key.\n");
  return {};
}

Result<void> Backup(const Invocation& invocation) {
  if (!invocation.listed_directory.empty()) return ListSavedImages(invocation.listed_directory);
  if (invocation.off) return DisableDailyBackup(invocation.config);
  if (invocation.scheduled) return RunScheduledBackup(invocation.config);
  if (invocation.daily) return EnableDailyBackup(invocation);
  if (!invocation.backup_folder.empty()) return SaveOnce(invocation);
  const BackupDone done = TRY(TakeBackup(invocation.config, invocation.backup_file));
  if (invocation.backup_file != "-") WarnIfNotPrivate(invocation.backup_file);
  // Not to standard output, which may get the backup.
  fmt::print(stderr, "Backed up cluster {} as of {}: {} lines, schema version {}.\n",
             done.head.cluster_id, done.head.taken_at, done.lines, done.head.schema);
  return {};
}

Result<void> ShowMembers(const Invocation& invocation) {
  const auto members = TRY(FetchMembers(invocation.config.storage_path));
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  fmt::print("{}", invocation.json
                       ? members.dump(2) + "\n"
                       : ToMembersTable(members, std::chrono::duration<double>(now).count()));
  return {};
}

Result<void> Do(const Invocation& invocation) {
  log::SetUp(invocation.config.log_level, invocation.config.log_format);
  switch (invocation.command) {
    case Command::kRun: return RunDaemon(invocation.config);
    case Command::kSetup: return SetUp(invocation);
    case Command::kJoin: return Join(invocation);
    case Command::kMigrate: return MigrateSchema(invocation.config);
    case Command::kBootstrapSystemKey: return BootstrapSystemKey(invocation);
    case Command::kMembers: return ShowMembers(invocation);
    case Command::kRotateClusterKey: return RotateKey(invocation.config);
    case Command::kRotateSecrets: return RotateSecrets(invocation);
    case Command::kEncrypt: return Encrypt(invocation);
    case Command::kBackup: return Backup(invocation);
    case Command::kRestore: return RestoreDatabase(invocation);
    case Command::kCheck: return Check(invocation.config);
    case Command::kReport: return PrintReport(invocation);
    case Command::kNotify: return Notify(invocation);
    case Command::kDatabase: return ShowDatabase(invocation.config);
    case Command::kAddDatabase: return AddDatabaseCopy(invocation.config);
    case Command::kRecoverDatabase: return RecoverDatabase(invocation);
    case Command::kMoveDatabase: return MoveDatabase(invocation);
    case Command::kCloseDatabase: return CloseDatabase(invocation.config);
    case Command::kAdmitToDatabase:
    case Command::kDenyDatabase: return ChangeDatabaseClients(invocation);
    case Command::kGuardDatabase: return PrepareDatabaseStart();
    case Command::kRunDatabase: return RunDatabase();
    case Command::kLostFound:
    case Command::kExportLost:
    case Command::kDeleteLost: return UseLostFound(invocation);
    case Command::kVerify: return VerifyStoredFiles(invocation.config.storage_path);
    case Command::kOpenPorts: return OpenPorts(invocation.config);
    case Command::kClearHost:
      return invocation.all ? LeaveCluster(invocation) : Clear(invocation.config);
    case Command::kNoteSerials: return compute::PciHost().NoteSerials();
    case Command::kProbeKvm:
    case Command::kPrint: break;
  }
  fmt::print("{}", invocation.text);
  return {};
}

}  // namespace
}  // namespace sf

int main(int argc, char** argv) {
  sf::KeepHeapsSmall();
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const auto read = [&arguments] {
    return sf::ReadInvocation(arguments, sf::ReadEnvironment(), sf::ReadHostFacts());
  };
  auto invocation = read();
  if (invocation && (invocation->command == sf::Command::kRun ||
                     invocation->command == sf::Command::kOpenPorts)) {
    sf::log::SetUp(invocation->config.log_level, invocation->config.log_format);
    sf::AwaitMount(invocation->config.storage_path);  // It has the node's last address.
    invocation = sf::AwaitAddress(*std::move(invocation), read);
  }
  if (!invocation) {
    std::fprintf(stderr, "sf-node: %s\n", invocation.error().message.c_str());
    return 2;
  }
  // A report reads the disk only in its parts, which have time limits.
  if (invocation->command != sf::Command::kReport) {
    sf::RecallDatabaseHosts(invocation->config);
    sf::RecallCertificate(invocation->config);
  }
  if (invocation->command == sf::Command::kProbeKvm) return sf::compute::RunKvmProbe();
  if (const auto done = sf::Do(*invocation); !done) {
    std::fprintf(stderr, "sf-node: %s\n", done.error().message.c_str());
    // After status 2, systemd does not start the daemon again.
    const bool was_deleted =
        invocation->command == sf::Command::kRun && done.error().code == sf::Code::kForbidden;
    return was_deleted ? 2 : 1;
  }
  constexpr int kReplaced = 3;  // see sf-database.service
  return invocation->command == sf::Command::kRunDatabase ? kReplaced : 0;
}
