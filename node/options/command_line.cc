// SPDX-License-Identifier: Apache-2.0
#include "node/options/command_line.h"

#include <CLI/CLI.hpp>

#include <algorithm>

#include "node/base/release.h"
#include "node/help/help.h"
#include "node/options/config_file.h"
#include "node/options/config_options.h"
#include "node/options/option_names.h"

namespace sf {
namespace {

void AddOptions(CLI::App& app, Settings& settings) {
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      const std::string flag = FlagOf(option.name);
      const auto keep = [&settings, &option, flag](const std::string& text) {
        settings[std::string(option.name)] = {text, flag};
      };
      const std::string help =
          fmt::format("{}\n\n{}{}; default: {}", option.help, kVariablePrefix, option.name,
                      option.default_text.empty() ? "empty" : option.default_text);
      app.add_option_function<std::string>(flag, keep, help)
          ->type_name(std::string(option.value))
          ->group(std::string(group.title));
    }
  }
}

/// The error for an unknown `argument`.
tl::unexpected<Error> UnknownArgument(const std::string& argument) {
  if (!argument.starts_with("--")) {
    return Fail(Code::kInvalid, "unknown command {}; see sf-node --help", Quotable(argument));
  }
  const std::string name = OptionNameOf(argument.substr(2));
  return Fail(Code::kInvalid, "unknown option {}; {}", Quotable(argument),
              NearestOption(name, FlagOf));
}

/// The arguments for CLI11: in reverse order, and without "--name=", after which it would take the
/// next argument as the value.
std::vector<std::string> InReverse(const std::vector<std::string>& arguments) {
  std::vector<std::string> reversed;
  for (const std::string& argument : arguments) {
    const std::size_t equals = argument.starts_with("--") ? argument.find('=') : std::string::npos;
    reversed.push_back(argument.substr(0, equals));
    if (equals != std::string::npos) reversed.push_back(argument.substr(equals + 1));
  }
  std::reverse(reversed.begin(), reversed.end());
  return reversed;
}

const std::map<std::string, Command> kCommands = {
    {"run", Command::kRun},
    {"setup", Command::kSetup},
    {"join", Command::kJoin},
    {"migrate", Command::kMigrate},
    {"bootstrap-system-key", Command::kBootstrapSystemKey},
    {"members", Command::kMembers},
    {"rotate-cluster-key", Command::kRotateClusterKey},
    {"rotate-secrets", Command::kRotateSecrets},
    {"encrypt", Command::kEncrypt},
    {"backup", Command::kBackup},
    {"restore", Command::kRestore},
    {"check", Command::kCheck},
    {"notify", Command::kNotify},
    {"clear-host", Command::kClearHost},
    {"database", Command::kDatabase},
    {"add", Command::kAddDatabase},
    {"recover", Command::kRecoverDatabase},
    {"move", Command::kMoveDatabase},
    {"close", Command::kCloseDatabase},
    {"admit", Command::kAdmitToDatabase},
    {"deny", Command::kDenyDatabase},
    {"guard-database", Command::kGuardDatabase},
    {"run-database", Command::kRunDatabase},
    {"lost-found", Command::kLostFound},
    {"export", Command::kExportLost},
    {"delete", Command::kDeleteLost},
    {"verify", Command::kVerify},
    {"report", Command::kReport},
    {"open-ports", Command::kOpenPorts},
    {"probe-kvm", Command::kProbeKvm},
    {"note-serials", Command::kNoteSerials},
    {"config", Command::kPrint}};

constexpr const char* kYesHelp = "do not ask for confirmation";
constexpr const char* kPlainMeshHelp =
    "if WireGuard does not work on this host, send the guests' traffic between nodes unencrypted";
constexpr const char* kJsonHelp = "print JSON";

/// The commands that make a host a node.
void AddSetupCommands(CLI::App& app, CommandLine& line) {
  constexpr const char* kOpenPorts =
      "open the ports that other nodes need in this host's firewall, also after each boot";
  auto* const setup = app.add_subcommand(
      "setup",
      "Make this host the first node of a cluster. It sets up the database, certificates, the "
      "service and a login for sf, and prints the command for the next machine. Global options are "
      "written to the configuration file. It is safe to repeat.");
  setup
      ->add_option("--from", line.backup_folder,
                   "recover the cluster from this backup, after all its machines were lost")
      ->type_name("DIR")
      ->check(CLI::ExistingPath);
  setup->add_flag("--yes", line.yes, kYesHelp);
  setup->add_flag("--dry-run", line.dry_run, "print the plan, and change nothing");
  setup->add_flag("--allow-plain-mesh", line.allow_plain_mesh, kPlainMeshHelp);
  setup->add_flag("--open-ports", line.open_ports, kOpenPorts);
  setup
      ->add_option_function<std::string>(
          "--publish", [&line](const std::string& ports) { line.public_ports = ports; },
          "ports that can be published on the nodes' own addresses, such as 80,443,20000-29999, or "
          "none; replaces the previous list")
      ->type_name("PORTS");
  auto* const join = app.add_subcommand("join", "Add this host to a cluster.");
  join->add_flag("--yes", line.yes, "has no effect, because join never prompts");
  join->add_option("TOKEN", line.join_token,
                   "the token printed by sf-node setup (default: read it from standard input)");
  join->add_flag("--open-ports", line.open_ports, kOpenPorts);
  join->add_flag("--no-database", line.no_database,
                 "do not create a database replica here, even if there are fewer than three");
}

/// For a database that `setup` made.
void AddDatabaseCommands(CLI::App& app, CommandLine& line) {
  auto* const database = app.add_subcommand("database",
                                            "List or change the replicas of the database. The "
                                            "first three machines of a cluster have one.");
  database->require_subcommand(0, 1);
  database->add_subcommand(
      "add",
      "Create a replica on this host, either an additional one or to replace one that is down.");
  database
      ->add_subcommand("recover",
                       "Continue with this host's replica alone, if the others will not return.")
      ->alias("promote")
      ->add_flag("--yes", line.yes, kYesHelp);
  database->add_subcommand("move",
                           "Move the database from the server in SQL_URL to this host, where it "
                           "can be replicated. Running nodes switch over.");
  database->add_subcommand(
      "close",
      "Admit only nodes to the database, and only with TLS. That is the default in a new cluster.");
  database->add_subcommand("admit", "Let other hosts reach the closed database.")
      ->add_option("NETBLOCK", line.netblock, "an address or a subnet")
      ->required();
  database->add_subcommand("deny", "Undo database admit.")
      ->add_option("NETBLOCK", line.netblock, "as passed to database admit")
      ->required();
}

void AddBackupCommands(CLI::App& app, CommandLine& line) {
  auto* const backup = app.add_subcommand(
      "backup", "Back up the cluster, excluding instance disks. A backup contains secrets.");
  constexpr int kMaxKeepDays = 36500;
  auto* const folder =
      backup
          ->add_option("--to", line.backup_folder,
                       "save the database, and all uploads, named images and snapshots")
          ->type_name("DIR");
  auto* const file = backup
                         ->add_option("FILE", line.backup_file,
                                      "save only the database, to this file; - is standard output")
                         ->excludes(folder);
  auto* const prune =
      backup->add_flag("--prune", line.prune, "with --to: delete earlier backups afterwards")
          ->needs(folder);
  backup
      ->add_flag("--verify", line.verify,
                 "with --to: reread the saved files, and replace damaged ones")
      ->needs(folder);
  auto* const daily =
      backup->add_flag("--daily", line.daily, "with --to: repeat the backup each night")
          ->needs(folder)
          ->excludes(prune);
  backup
      ->add_option_function<int>(
          "--keep-days", [&line](int days) { line.keep_days = days; },
          "with --daily: how long backups are kept (default 14)")
      ->type_name("DAYS")
      ->check(CLI::Range(1, kMaxKeepDays))
      ->needs(daily);
  auto* const list = backup->add_option("--list", line.listed_directory, "list the saved files")
                         ->type_name("DIR")
                         ->check(CLI::ExistingDirectory)
                         ->excludes(folder, file);
  auto* const off =
      backup->add_flag("--off", line.off, "stop the daily backups")->excludes(folder, file, list);
  backup->add_flag("--scheduled", line.scheduled, "run the daily backup, as its timer does")
      ->excludes(folder, file, list, off);
  auto* const restore = app.add_subcommand(
      "restore", "Restore a backup into an empty database. Stop all nodes first.");
  restore->add_option("FILE", line.backup_file, "the backup; - is standard input")->required();
  restore->add_flag("--replace", line.replace, "drop all tables of the database first");
}

void AddNotifyCommand(CLI::App& app, CommandLine& line) {
  auto* const notify = app.add_subcommand(
      "notify", "Report the cluster's problems by chat or mail. Without options, show the state.");
  const auto add = [&](const char* flag, const char* type, std::optional<std::string>& value,
                       const char* help) {
    const auto keep = [&value](const std::string& text) { value = text; };
    return notify->add_option_function<std::string>(flag, keep, help)->type_name(type);
  };
  auto* const webhook = add("--webhook", "URL", line.notify.webhook, "post messages to this URL");
  auto* const format = add("--format", "FORMAT", line.notify.format,
                           "the webhook's format, unless its URL names the service: slack "
                           "(default; also for Mattermost), discord, "
                           "teams, gotify, or text (for ntfy)");
  auto* const mail =
      notify->add_option("--mail", line.notify.mail, "mail messages to these addresses")
          ->type_name("ADDRESS")
          ->delimiter(',');
  auto* const smtp = add("--smtp", "URL", line.notify.smtp,
                         "the mail server: smtps://USER@HOST, or smtp://USER@HOST:587 for "
                         "STARTTLS; the password is read from standard input");
  auto* const from = add("--from", "ADDRESS", line.notify.from,
                         "the sender of the mail (default: the SMTP user if that is an address, or "
                         "else the first recipient)");
  auto* const heartbeat =
      add("--heartbeat", "URL", line.notify.heartbeat,
          "request this URL every five minutes, so that an outside monitor notices a dead cluster");
  auto* const test = notify->add_flag("--test", line.notify.test,
                                      "send a test message and a heartbeat from this host");
  notify->add_flag("--off", line.off, "stop all notifications, and delete their settings")
      ->excludes(webhook, format, mail, smtp, from, heartbeat, test);
}

void AddSecurityCommands(CLI::App& app, CommandLine& line) {
  auto* const rotate = app.add_subcommand("rotate-secrets",
                                          "Replace the secrets that the nodes share, and revoke "
                                          "the keys of deleted nodes. Guests keep running.");
  rotate->add_flag("--authority", line.new_authority,
                   "also replace the certificate authority; clients must then log in again");
  rotate->add_flag("--yes", line.yes, kYesHelp);
  app.add_subcommand("rotate-cluster-key",
                     "Replace the cluster's gossip key without an interruption.");
  auto* const encrypt =
      app.add_subcommand("encrypt", "Encrypt the traffic between nodes. Guests keep running.");
  encrypt
      ->add_option("WHAT", line.encrypted,
                   "mesh: WireGuard for the traffic of guests. database: TLS; run it on each "
                   "machine with a replica")
      ->required()
      ->check(CLI::IsMember({"mesh", "database"}));
  encrypt->add_flag("--off", line.off, "stop encrypting the mesh");
  auto* const bootstrap =
      app.add_subcommand("bootstrap-system-key",
                         "Add an administrator's key to the namespace system. In a new cluster, "
                         "this also sets up HTTPS and an encrypted mesh.");
  bootstrap->add_flag("--allow-plain-mesh", line.allow_plain_mesh, kPlainMeshHelp);
  bootstrap->add_flag("--plain", line.plain,
                      "leave a new cluster with plain HTTP and an unencrypted mesh");
  bootstrap->add_option("--key-name", line.key_name, "name of the key (default: bootstrap)");
  bootstrap->add_option(
      "--key-file", line.key_file,
      "file with the key (default: SHAKENFIST_SYSTEM_KEY, or a new key, which is printed)");
}

void AddLostFoundCommands(CLI::App& app, CommandLine& line) {
  constexpr const char* kIdHelp = "as listed by sf-node lost-found";
  auto* const list = app.add_subcommand(
      "lost-found", "List the disks, uploads and snapshots that this node has set aside.");
  list->require_subcommand(0, 1);
  list->add_flag("--json", line.json, kJsonHelp);
  auto* const write = list->add_subcommand("export", "Write an entry as a standalone file.");
  write
      ->add_option_function<std::string>(
          "ID", [&line](const std::string& id) { line.entries = {id}; }, kIdHelp)
      ->required();
  write->add_option("FILE", line.export_file, "the file to write")->required();
  write->add_option("--disk", line.disk, "which disk of an instance (default 0, the first)")
      ->type_name("NUMBER");
  auto* const remove = list->add_subcommand("delete", "Delete entries permanently.");
  remove->add_flag("--all", line.all, "delete all entries")
      ->excludes(remove->add_option("ID", line.entries, kIdHelp));
}

void AddInternalCommands(CLI::App& app) {
  constexpr std::pair<const char*, const char*> kInternalCommands[] = {
      {"probe-kvm", "Run a test guest with KVM; for the daemon."},
      {"note-serials", "Record the serial numbers of PCI devices; for the service sf-node."},
      {"open-ports", "Open this node's ports in the firewall; for the service sf-ports."},
      {"guard-database", "Load the packet filter of the replica; for the service sf-database."},
      {"run-database", "Run this host's replica; for the service sf-database."}};
  for (const auto& [name, description] : kInternalCommands)
    app.add_subcommand(name, description)->group(help::kInternal);
}

void AddCommands(CLI::App& app, CommandLine& line) {
  AddSetupCommands(app, line);
  app.add_subcommand("run", "Run the node until SIGTERM.");
  app.add_subcommand(
      "check", "Check whether this host meets the requirements for a node, and suggest fixes.");
  app.add_subcommand("config",
                     "Print all options, with their values and where each value comes from.")
      ->add_flag("--defaults", line.defaults, "print a configuration file with the default values");
  app.add_subcommand("members", "List the nodes and their state, as this node sees them.")
      ->add_flag("--json", line.json, kJsonHelp);
  app.add_subcommand("report",
                     "Print this node's versions, hardware, settings, state and recent logs, "
                     "without secrets, for a bug report. Nothing is sent.");
  AddNotifyCommand(app, line);
  AddDatabaseCommands(app, line);
  app.add_subcommand("migrate", "Migrate the database's schema to this release, and exit.");
  AddBackupCommands(app, line);
  AddLostFoundCommands(app, line);
  app.add_subcommand(
      "verify", "Reread the images, uploads and snapshots on this host, and repair damaged ones.");
  AddSecurityCommands(app, line);
  CLI::App* const clear =
      app.add_subcommand("clear-host",
                         "Remove the node's links, firewall rules and container from this host. "
                         "Delete its instances and stop the node first. STORAGE_PATH is kept.");
  CLI::Option* const all =
      clear->add_flag("--all", line.all,
                      "also stop the node, and undo setup and join: delete secrets, certificates, "
                      "and the database that setup created");
  clear
      ->add_flag("--force", line.force,
                 "with --all: leave even if this node has the last replica of a file")
      ->needs(all);
  AddInternalCommands(app);
}

/// Refuses secrets in arguments, because every user of this host can list command lines.
Result<void> CheckSecrets(const Settings& settings) {
  for (const auto& [name, setting] : settings) {
    if (!FindOption(name)->is_secret || setting.text.starts_with('/')) continue;
    return Fail(Code::kInvalid,
                "{}: other users can see secrets on the command line: pass the path of a file that "
                "contains it, or set it in {}{} or the configuration file",
                setting.origin, kVariablePrefix, name);
  }
  return {};
}

}  // namespace

Result<CommandLine> ReadCommandLine(const std::vector<std::string>& arguments) {
  CommandLine line;
  CLI::App app("The daemon of Shaken Fist, a deliberately minimal cloud.", "sf-node");
  app.set_version_flag("--version", "sf-node " + ThisRelease(), "print the version");
  app.allow_extras();
  app.require_subcommand(0, 1);
  app.fallthrough();

  app.add_option("--config", line.file,
                 fmt::format("configuration file (default: {})", kDefaultConfigFile))
      ->type_name("FILE");
  AddOptions(app, line.settings);

  AddCommands(app, line);
  if (help::AsksForReference(arguments)) {
    line.text = help::Reference(app, 8, arguments.front());
    return line;
  }
  try {
    app.parse(InReverse(arguments));
  } catch (const CLI::CallForHelp&) {
    line.text = help::HelpText(app);
    return line;
  } catch (const CLI::CallForVersion& version) {
    line.text = std::string(version.what()) + "\n";
    return line;
  } catch (const CLI::Error& error) {
    return Fail(Code::kInvalid, "{}; see sf-node --help", error.what());
  }
  if (const auto unknown = app.remaining(true); !unknown.empty()) {
    return UnknownArgument(unknown.front());
  }
  const auto given = app.get_subcommands();
  if (given.empty()) return Fail(Code::kInvalid, "missing command; see sf-node --help");
  TRY(CheckSecrets(line.settings));
  const auto within = given.front()->get_subcommands();
  line.command = kCommands.at((within.empty() ? given : within).front()->get_name());
  if (line.command == Command::kBackup && line.backup_file.empty() && line.backup_folder.empty() &&
      line.listed_directory.empty() && !line.off && !line.scheduled)
    return Fail(Code::kInvalid, "--to DIR or FILE is required; see sf-node --help");
  if (line.defaults) line.text = DefaultFile();
  return line;
}

}  // namespace sf
