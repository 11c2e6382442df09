// SPDX-License-Identifier: Apache-2.0
#include "node/options/command_line.h"

#include <CLI/CLI.hpp>

#include <algorithm>

#include "node/base/release.h"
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
          fmt::format("{}\n{}{}; default: {}", option.help, kVariablePrefix, option.name,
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
  return Fail(Code::kInvalid, "{} is not an option; {}", Quotable(argument),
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
    {"open-ports", Command::kOpenPorts},
    {"probe-kvm", Command::kProbeKvm},
    {"note-serials", Command::kNoteSerials},
    {"config", Command::kPrint}};

/// The commands that make a host a node.
void AddSetupCommands(CLI::App& app, CommandLine& line) {
  constexpr const char* kOpenPorts =
      "Open the ports that other nodes need, if a firewall of this host closes them; also after "
      "each boot.";
  auto* const setup = app.add_subcommand(
      "setup",
      "Make this host the first node of a cluster: database, certificates, service, and settings "
      "for\nsf. Print the command for the next machine. Options are written to the configuration "
      "file.\nWithout SQL_URL the host gets a MariaDB of its own for the cluster. May be "
      "repeated.\n--publish 80,443,20000-29999 names the ports that guests may get on the nodes' "
      "own addresses.\n--from FOLDER revives the cluster of a backup, after all its machines were "
      "lost.");
  setup->add_option("--from", line.backup_folder)->check(CLI::ExistingPath);
  setup->add_flag("--yes", line.yes, "Do not ask.");
  setup->add_flag("--dry-run", line.dry_run, "Print what would be done, and change nothing.");
  setup->add_flag("--open-ports", line.open_ports, kOpenPorts);
  setup
      ->add_option_function<std::string>(
          "--publish", [&line](const std::string& ports) { line.public_ports = ports; },
          "The ports that guests may get on the nodes' own addresses, such as 80,443,20000-29999, "
          "or none. The list replaces the one before.")
      ->type_name("PORTS");
  auto* const join = app.add_subcommand(
      "join",
      "Make this host a node of the cluster that TOKEN is from: sf-node setup prints it. Without "
      "TOKEN,\nit is read from standard input.");
  join->add_flag("--yes", line.yes, "As for setup; join asks nothing.");
  join->add_option("TOKEN", line.join_token);
  join->add_flag("--open-ports", line.open_ports, kOpenPorts);
  join->add_flag("--no-database", line.no_database,
                 "Make no copy of the database here, even if there are fewer than three.");
}

/// For a database that `setup` made.
void AddDatabaseCommands(CLI::App& app, CommandLine& line) {
  auto* const database = app.add_subcommand(
      "database",
      "Print the copies of the database and their state. The first three machines of a "
      "cluster have one.\ndatabase close admits only nodes to it. database admit NETBLOCK admits "
      "others, and deny undoes that.");
  database->require_subcommand(0, 1);
  database->add_subcommand("add",
                           "Make a copy on this host, or replace one that does not answer by it.");
  database
      ->add_subcommand("recover",
                       "Go on with the copy on this host alone, if the others will not return.")
      ->alias("promote")
      ->add_flag("--yes", line.yes, "Do not ask.");
  database->add_subcommand(
      "move",
      "Move the cluster's database from the server in SQL_URL to this host, where it can have "
      "copies.\nThe nodes may run, and follow.");
  database->add_subcommand(
      "close", "Admit only nodes to the database, and only with TLS. A new cluster begins so.");
  database->add_subcommand("admit", "Let an address or a netblock reach the closed database.")
      ->add_option("NETBLOCK", line.netblock)
      ->required();
  database->add_subcommand("deny", "Take that back.")
      ->add_option("NETBLOCK", line.netblock)
      ->required();
}

void AddBackupCommands(CLI::App& app, CommandLine& line) {
  auto* const backup = app.add_subcommand(
      "backup",
      "backup --to DIR saves the database, and all uploads, named images and snapshots, but not "
      "the disks\nof instances. A backup contains secrets. --verify also rereads the saved files, "
      "and replaces\ndamaged ones. --prune then deletes the earlier backups. --daily repeats the "
      "backup each night, and\nkeeps 14 days, or --keep-days N. backup --off ends that. backup "
      "--list DIR shows the saved files.\nbackup FILE writes only the database, and - is standard "
      "output.");
  constexpr int kMaxKeepDays = 36500;
  auto* const folder = backup->add_option("--to", line.backup_folder);
  auto* const file = backup->add_option("FILE", line.backup_file)->excludes(folder);
  auto* const prune = backup->add_flag("--prune", line.prune)->needs(folder);
  backup->add_flag("--verify", line.verify)->needs(folder);
  auto* const daily = backup->add_flag("--daily", line.daily)->needs(folder)->excludes(prune);
  backup->add_option_function<int>("--keep-days", [&line](int days) { line.keep_days = days; })
      ->check(CLI::Range(1, kMaxKeepDays))
      ->needs(daily);
  auto* const list = backup->add_option("--list", line.listed_directory)
                         ->check(CLI::ExistingDirectory)
                         ->excludes(folder, file);
  auto* const off = backup->add_flag("--off", line.off)->excludes(folder, file, list);
  backup->add_flag("--scheduled", line.scheduled)->excludes(folder, file, list, off);
  auto* const restore = app.add_subcommand(
      "restore",
      "Restore a backup from FILE, or from standard input if FILE is -, while no node runs. "
      "The\ndatabase must be empty; with --replace, all its tables are dropped first.");
  restore->add_option("FILE", line.backup_file)->required();
  restore->add_flag("--replace", line.replace);
}

void AddRotationCommands(CLI::App& app, CommandLine& line) {
  app.add_subcommand("rotate-cluster-key",
                     "Replace the cluster's gossip key without an interruption.");
  auto* const rotate = app.add_subcommand("rotate-secrets",
                                          "Replace the secrets that the nodes share, and withdraw "
                                          "the keys of deleted machines. Guests keep\n"
                                          "running. --authority also replaces the certificate "
                                          "authority, after which clients log in again.");
  rotate->add_flag("--authority", line.new_authority);
  rotate->add_flag("--yes", line.yes, "Do not ask.");
}

void AddLostFoundCommands(CLI::App& app, CommandLine& line) {
  auto* const list =
      app.add_subcommand("lost-found",
                         "List the disks, uploads and snapshots that this node has set aside. "
                         "lost-found export ID FILE\n[--disk N] writes one as a whole file. "
                         "lost-found delete ID... or --all deletes them.");
  list->require_subcommand(0, 1);
  list->add_flag("--json", line.json);
  auto* const write = list->add_subcommand("export");
  write
      ->add_option_function<std::string>("ID",
                                         [&line](const std::string& id) { line.entries = {id}; })
      ->required();
  write->add_option("FILE", line.export_file)->required();
  write->add_option("--disk", line.disk);
  auto* const remove = list->add_subcommand("delete");
  remove->add_flag("--all", line.all)->excludes(remove->add_option("ID", line.entries));
}

void AddCommands(CLI::App& app, CommandLine& line) {
  AddSetupCommands(app, line);
  app.add_subcommand("run", "Run the node until SIGTERM.");
  app.add_subcommand("migrate", "Migrate the database's schema to this release, and exit.");
  app.add_subcommand("members",
                     "Print the members of the cluster and their state, as this node sees them.")
      ->add_flag("--json", line.json);
  AddRotationCommands(app, line);
  auto* const encrypt = app.add_subcommand(
      "encrypt",
      "encrypt mesh puts the frames of guests into WireGuard, and with --off takes them out. "
      "encrypt\n"
      "database makes the nodes use TLS: run it on each machine with a copy. Guests keep running.");
  encrypt->add_option("WHAT", line.encrypted)
      ->required()
      ->check(CLI::IsMember({"mesh", "database"}));
  encrypt->add_flag("--off", line.off);
  AddBackupCommands(app, line);
  AddDatabaseCommands(app, line);
  AddLostFoundCommands(app, line);
  app.add_subcommand(
      "verify", "Reread the images, uploads and snapshots on this host, and repair damaged ones.");
  app.add_subcommand("check",
                     "Check whether this host has all that a node needs, and print what to do.");
  CLI::App* const clear = app.add_subcommand(
      "clear-host",
      "Remove the links, firewall rules and the container that the node has made on this host. "
      "Stop\nthe node and delete its instances first. STORAGE_PATH is kept. With --all, also "
      "stop the node and\nundo setup and join: secrets, certificates, and the database that "
      "setup made.");
  CLI::Option* const all = clear->add_flag("--all", line.all);
  clear->add_flag("--force", line.force, "Leave although this node has the last copy of a file.")
      ->needs(all);
  app.add_subcommand("config",
                     "Print all options with their values and where each value comes from; with "
                     "--defaults, print\na configuration file with the default values.")
      ->add_flag("--defaults", line.defaults);
  app.add_subcommand("probe-kvm", "")->group("");
  app.add_subcommand("note-serials", "")->group("");
  app.add_subcommand("open-ports", "")->group("");
  app.add_subcommand("guard-database", "")->group("");
  app.add_subcommand("run-database", "")->group("");
  auto* const bootstrap =
      app.add_subcommand("bootstrap-system-key",
                         "Add a key to the namespace 'system': the one in SHAKENFIST_SYSTEM_KEY or "
                         "in\n--key-file FILE, or a new one, which is printed. The name of the key "
                         "is 'bootstrap',\nor --key-name NAME.");
  bootstrap->add_option("--key-name", line.key_name);
  bootstrap->add_option("--key-file", line.key_file);
}

/// Refuses secrets in arguments, because every user of this host can list command lines.
Result<void> CheckSecrets(const Settings& settings) {
  for (const auto& [name, setting] : settings) {
    if (!FindOption(name)->is_secret || setting.text.starts_with('/')) continue;
    return Fail(Code::kInvalid,
                "{}: others can see it here: name a file that has it, or give it as {}{} or in the"
                " configuration file",
                setting.origin, kVariablePrefix, name);
  }
  return {};
}

}  // namespace

Result<CommandLine> ReadCommandLine(const std::vector<std::string>& arguments) {
  CommandLine line;
  CLI::App app("The daemon of Shaken Fist, a deliberately minimal cloud.", "sf-node");
  app.set_version_flag("--version", "sf-node " + ThisRelease());
  app.get_formatter()->column_width(34);
  app.allow_extras();
  app.require_subcommand(0, 1);
  app.fallthrough();
  app.footer(
      fmt::format("\nEach option is looked for as a flag, then in the environment, then in the "
                  "file, which has\n"
                  "lines like NODE_IP=192.0.2.1 and comments that begin with #. Sizes may have a "
                  "unit of their\nown: 2G."));
  app.add_option("--config", line.file, fmt::format("The file; default: {}", kDefaultConfigFile))
      ->type_name("FILE");
  AddOptions(app, line.settings);

  AddCommands(app, line);
  try {
    app.parse(InReverse(arguments));
  } catch (const CLI::CallForHelp&) {
    line.text = app.get_formatter()->make_help(&app, "sf-node", CLI::AppFormatMode::Normal);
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
  if (given.empty()) return Fail(Code::kInvalid, "no command is given; see sf-node --help");
  TRY(CheckSecrets(line.settings));
  const auto within = given.front()->get_subcommands();
  line.command = kCommands.at((within.empty() ? given : within).front()->get_name());
  if (line.command == Command::kBackup && line.backup_file.empty() && line.backup_folder.empty() &&
      line.listed_directory.empty() && !line.off && !line.scheduled)
    return Fail(Code::kInvalid, "--to FOLDER or FILE is required; see sf-node --help");
  if (line.defaults) line.text = DefaultFile();
  return line;
}

}  // namespace sf
