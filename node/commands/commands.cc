// SPDX-License-Identifier: Apache-2.0
#include "node/commands/commands.h"

#include <cstdlib>
#include <memory>
#include <thread>

#include "compute/kvm_probe.h"
#include "compute/pci_host.h"
#include "node/cluster/own_backups.h"
#include "node/commands/backup/backup.h"
#include "node/commands/backup/restore.h"
#include "node/commands/bootstrap.h"
#include "node/commands/clear_host.h"
#include "node/commands/database/database_copies.h"
#include "node/commands/database/run_database.h"
#include "node/commands/encrypt.h"
#include "node/commands/firewall_check.h"
#include "node/commands/host_check.h"
#include "node/commands/lost_found.h"
#include "node/commands/members.h"
#include "node/commands/notify.h"
#include "node/commands/report.h"
#include "node/commands/rotate_secrets.h"
#include "node/commands/setup.h"
#include "node/commands/verify.h"
#include "node/daemon/certificates.h"
#include "node/daemon/daemon.h"
#include "node/daemon/settings.h"
#include "node/health/reference.h"
#include "node/options/config_file.h"

namespace sf {
namespace {

// These commands only call another part, so they have no file of their own.

Command RunCommand() {
  const auto run = [](const Invocation& invocation) -> Result<void> {
    Config config = invocation.config;
    const auto daemon = TRY(Daemon::Build(config));
    RecallCertificate(config);  // The first start may have issued it.
    // Runs in parallel to the daemon, because some checks take seconds.
    const std::jthread check([&config] { LogFindings(CheckHost(config)); });
    return daemon->Run();
  };
  // After status 2, systemd does not start the daemon of a deleted node again.
  const auto status = [](const Result<void>& done) {
    return done ? 0 : done.error().code == Code::kForbidden ? 2 : 1;
  };
  return {.name = "run",
          .description = "Run the node until SIGTERM.",
          .waits_for_host = true,
          .run = run,
          .exit_status = status};
}

Command ConfigCommand() {
  const auto defaults = std::make_shared<bool>();
  const auto run = [defaults](const Invocation& invocation) -> Result<void> {
    fmt::print("{}", *defaults ? DefaultFile() : invocation.description);
    return {};
  };
  return {.name = "config",
          .description = "Print all options, with their values and where each value comes from.",
          .parameters = {{"--defaults", defaults.get(),
                          "print a configuration file with the default values"}},
          .prepare = [defaults](auto&) { return *defaults ? Needs::kNothing : Needs::kOptions; },
          .run = run};
}

Command MigrateCommand() {
  const auto run = [](const Invocation& invocation) -> Result<void> {
    const auto done =
        TRY(BackUpAndMigrate(invocation.config, OpenStore(invocation.config)->database));
    if (done.from == done.to) {
      fmt::print("The schema is up to date: version {}.\n", done.to);
    } else {
      fmt::print("The schema was migrated from version {} to {}.\n", done.from, done.to);
    }
    return {};
  };
  return {.name = "migrate",
          .description = "Migrate the database's schema to this release, and exit.",
          .run = run};
}

Command ProbeKvmCommand() {
  return {.name = "probe-kvm",
          .description = "Run a test guest with KVM; for the daemon.",
          .listing = Command::Listing::kInternal,
          .needs = Needs::kNothing,
          .run = [](const Invocation&) -> Result<void> { std::exit(compute::RunKvmProbe()); }};
}

Command NoteSerialsCommand() {
  return {.name = "note-serials",
          .description = "Record the serial numbers of PCI devices; for the service sf-node.",
          .listing = Command::Listing::kInternal,
          .needs = Needs::kNothing,
          .run = [](const Invocation&) { return compute::PciHost().NoteSerials(); }};
}

Command PrintConditionsCommand() {
  const auto run = [](const Invocation&) -> Result<void> {
    fmt::print("{}", health::ConditionsAsMarkdown());
    return {};
  };
  return {.name = "print-conditions",
          .description =
              "Explain the problems and notices of sf status, in Markdown; for the reference.",
          .listing = Command::Listing::kInternal,
          .needs = Needs::kNothing,
          .run = run};
}

}  // namespace

std::vector<Command> NodeCommands() {
  return {SetupCommand(),
          JoinCommand(),
          RunCommand(),
          CheckCommand(),
          ConfigCommand(),
          MembersCommand(),
          ReportCommand(),
          NotifyCommand(),
          DatabaseCommand(),
          MigrateCommand(),
          BackupCommand(),
          RestoreCommand(),
          LostFoundCommand(),
          VerifyCommand(),
          RotateSecretsCommand(),
          EncryptCommand(),
          BootstrapCommand(),
          ClearHostCommand(),
          RotateClusterKeyCommand(),
          ProbeKvmCommand(),
          NoteSerialsCommand(),
          PrintConditionsCommand(),
          OpenPortsCommand(),
          GuardDatabaseCommand(),
          RunDatabaseCommand()};
}

}  // namespace sf
