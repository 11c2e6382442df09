// SPDX-License-Identifier: Apache-2.0
#include "node/commands/setup.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "compute/hypervisor.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/terminal.h"
#include "node/base/uuid.h"
#include "node/cluster/cluster_secrets.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/storage_id.h"
#include "node/commands/backup/revive.h"
#include "node/commands/clear_host.h"
#include "node/commands/database/close_database.h"
#include "node/commands/database/database_copies.h"
#include "node/commands/database/new_address.h"
#include "node/commands/database/own_database.h"
#include "node/commands/encrypt.h"
#include "node/commands/firewall_check.h"
#include "node/commands/host_check.h"
#include "node/commands/join_token.h"
#include "node/commands/protection.h"
#include "node/commands/public_ports.h"
#include "node/commands/server_check.h"
#include "node/commands/systemd_unit.h"
#include "node/commands/user_settings.h"
#include "node/daemon/certificates.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/settings.h"
#include "node/daemon/storage_checks.h"
#include "node/options/config.h"
#include "node/options/host_facts.h"
#include "node/options/late_network.h"
#include "node/store/revival.h"

namespace sf {
namespace {

constexpr std::size_t kSecretBytes = 16;
constexpr std::size_t kMostAddresses = 3;
constexpr const char* kOpenPortsHelp =
    "open the ports that other nodes need in this host's firewall, also after each boot";

struct SetupFlags : NodeFlags {
  std::string from;
  bool yes = false;
  bool dry_run = false;
  bool allow_plain_sql = false;
  std::optional<std::string> public_ports;  ///< unset: they stay as they are
};

struct JoinFlags : NodeFlags {
  bool yes = false;
  std::string token;
  bool no_database = false;
};

Result<void> CheckCanBegin(const Config& config) {
  TRY(CheckCanChangeServices());
  TRY(CheckIsMounted(config.storage_path));
  if (config.api_tls_cert == NodeCertificatePath(config.storage_path) &&
      !Exists(config.storage_path / "instances")) {
    return Fail(Code::kConflict,
                "this machine is a node, but its files are not in {}: mount that disk. If it is "
                "lost, run sudo sf-node clear-host --all",
                config.storage_path.string());
  }
  const auto missing = config.missing.find("NODE_IP");
  if (missing != config.missing.end()) return Fail(Code::kNotReady, "{}", missing->second);
  if (IsOwnAddress(config.node_ip)) return {};
  return Fail(Code::kInvalid,
              "no interface of this machine has the address {}: set --node-ip to one that 'ip "
              "address' shows. For an address behind a provider's NAT, use --public-address",
              config.node_ip);
}

/// Prints the values that were detected, with the flags that change them.
void PrintPlan(const Config& config, const std::string& cluster) {
  const auto line = [](const char* what, const std::string& is, const char* flag) {
    fmt::print("  {:<9} {:<44} {}\n", what, is, flag);
  };
  fmt::print("This machine will become the first node of {}:\n\n", cluster);
  line("name", config.node_name, "--node-name");
  line("address", fmt::format("{} ({})", config.node_ip, config.node_mesh_nic), "--node-ip");
  line("storage", config.storage_path.string(), "--storage-path");
  line("database",
       config.sql.hosts.empty() ? "a dedicated MariaDB on this machine"
                                : WithoutPassword(config.sql),
       "--sql-url FILE");
  fmt::print("\n");
}

bool IsLoopbackHost(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

Result<void> CheckCanInvite(const Config& config) {
  if (config.api_tls_cert != NodeCertificatePath(config.storage_path)) {
    return Fail(Code::kConflict, "this node's certificates were not created by sf-node setup");
  }
  if (!config.gossip_key_file.empty()) {
    return Fail(Code::kConflict, "this node's gossip key is in a file (GOSSIP_KEY_FILE)");
  }
  for (const auto& [name, port] : config.sql.hosts) {
    if (IsLoopbackHost(name)) {
      return Fail(Code::kConflict, "SQL_URL points to {}, which other machines cannot reach", name);
    }
  }
  return {};
}

Result<JoinToken> MakeToken(const Config& config) {
  TRY(CheckCanInvite(config));
  const auto store = OpenStore(config);
  JoinToken token{RandomHex(kSecretBytes), {}, TRY(AuthorityFingerprint(config.storage_path))};
  std::vector<std::string> ips = {config.node_ip};
  for (const NodeRecord& node : TRY(store->nodes.List())) {
    if (node.state == "created" && node.ip != config.node_ip) ips.push_back(node.ip);
  }
  for (const std::string& ip : ips) {
    if (token.addresses.size() == kMostAddresses) break;
    token.addresses.push_back(fmt::format("{}:{}", ip, config.api_port));
  }
  TRY(store->join_tokens.Add(token.secret));
  return token;
}

bool IsMeshFault(const Finding& finding) {
  return finding.part == "mesh" && finding.verdict == Finding::Verdict::kFailed;
}

/// Prints problems of this host. An error means that the node runs, but cannot work yet.
Result<void> PrintConcerns(const Config& config) {
  // At its first call libvirt examines QEMU, which takes minutes on a slow host.
  (void)compute::Hypervisor(config.libvirt_uri, "", std::chrono::minutes(10)).Version();
  auto findings = CheckHost(config);
  // Services that were just installed may still be starting.
  if (!AllWell(findings)) findings = CheckHost(config);
  // After a join, the row of this node says for up to two heartbeats that a handshake is missing.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(25);
  while (std::ranges::any_of(findings, IsMeshFault) &&
         std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::seconds(2));
    findings = CheckHost(config);
  }
  fmt::print("{}", ToLines(findings, /*also_ok=*/false));
  if (AllWell(findings)) return {};
  return Fail(Code::kUnavailable,
              "fix the checks marked FAILED above, then run sudo sf-node check");
}

void PrintAdvice(const Config& config, store::Store& store) {
  fmt::print("{}", DescribeOpenPorts(config, store));
  PrintMissingProtection(store);
  fmt::print("To test all nodes with real guests: sf-smoke debian:13\n");
}

/// Keeps a certificate of the operator. A cluster that was set up by hand gets no authority,
/// because its other nodes would not trust this one.
Result<void> AddCertificate(Config& config, store::Store& store, OptionTexts& options) {
  const std::string path = NodeCertificatePath(config.storage_path);
  if (!config.api_tls_cert.empty() && config.api_tls_cert != path) return {};
  if (TRY(store.nodes.List()).empty()) TRY(CreateAuthority(config, store));
  if (!TRY(HasAuthority(store))) return {};
  config.api_tls_cert = path;
  TRY(EnsureNodeCertificate(config, store));
  options["API_TLS_CERT"] = options["API_TLS_KEY"] = path;
  options["API_TLS_CA"] = AuthorityPath(config.storage_path);
  return {};
}

/// Reads the options like the daemon, from the file alone.
Result<Config> ReadBack(const std::string& file) {
  Config config = TRY(ReadInvocation({file}, Needs::kOptions, {}, ReadHostFacts())).config;
  RecallDatabaseHosts(config);
  return config;
}

/// Starts this host's database, unless the operator has named another one.
Result<void> ProvideDatabase(Config& config, OptionTexts& options, const std::string& config_file,
                             bool is_node) {
  // The service may not see the file that has the URL, and the file may be temporary.
  if (options.contains("SQL_URL")) options["SQL_URL"] = ToText(config.sql);
  if (config.sql.hosts.empty()) {
    config.sql = TRY(PlanOwnDatabase(config));
    options["SQL_URL"] = ToText(config.sql);
    // Before the database is created, so that its password cannot be lost.
    TRY(WriteOptions(config_file, options));
  }
  const bool is_new =
      !is_node && HasOwnDatabase(config) && !Exists(config.storage_path / "database");
  if (is_new) TRY(MakeFolders(config.storage_path));
  if (is_new) TRY(AdmitOnly(config, ParseDatabaseClients(config.node_ip)));
  if (HasOwnDatabase(config)) TRY(StartOwnDatabase(config));
  return {};
}

/// For a machine that has been a node before.
Result<void> CheckCanResume(const Invocation& invocation, const SetupFlags& flags,
                            const ClusterSecrets& known) {
  if (invocation.config.sql.hosts.empty()) {
    return Fail(Code::kConflict,
                "this machine is a node of the cluster {}, but SQL_URL is not set: copy it from {}"
                " of another node, or join the cluster again",
                known.cluster_id, invocation.config_file);
  }
  return flags.from.empty() ? CheckWasNotRefused(invocation.config) : Result<void>();
}

bool HasNoCluster(const Config& config) {
  return config.sql.hosts.empty() || store::HasTables(OpenStore(config)->database) == false;
}

bool HasCluster(const Config& config) {
  return !config.sql.hosts.empty() && store::HasTables(OpenStore(config)->database) == true;
}

/// The database gets all secrets of a new or a revived cluster.
Result<void> CheckSqlIsEncrypted(const Config& config, bool revives) {
  if (!config.sql_tls_ca.empty() || IsOwnDatabase(config)) return {};
  for (const auto& [name, port] : config.sql.hosts) {
    if (IsLoopbackHost(name) || IsOwnAddress(name)) continue;
    if (!revives && HasCluster(config)) break;
    return Fail(Code::kConflict,
                "the cluster's secrets would travel to the database at {} in clear text: add "
                "--sql-tls-ca FILE with the CA of that server, or --allow-plain-sql",
                name);
  }
  return {};
}

/// Returns nothing without --from.
Result<std::optional<Revival>> FindRevival(const Invocation& invocation, const SetupFlags& flags,
                                           const Result<ClusterSecrets>& known) {
  if (flags.from.empty()) {
    if (!known) TRY(CheckNotReviving(invocation.config));
    return std::nullopt;
  }
  Revival revival = TRY(PlanRevival(invocation, flags.from));
  if (known && known->cluster_id != revival.head.cluster_id) {
    return Fail(Code::kConflict,
                "this machine is a node of another cluster, {}: first run sudo sf-node clear-host "
                "--all",
                known->cluster_id);
  }
  return std::optional(std::move(revival));
}

/// Returns the number of files that it could not restore.
Result<std::size_t> UseBackup(const Revival& revival, Config& config, OptionTexts& options,
                              const std::string& config_file) {
  TRY(MakeFolders(config.storage_path));
  const bool is_node = RecallSecrets(config).has_value();
  // A recovery deletes all nodes of the backup, and this machine may have been one of them.
  if (!is_node || WasDeleted(config)) TRY(RenewStorageId(config));
  if (is_node) {
    fmt::print(
        "This machine is already a node of that cluster, so only missing and damaged files are "
        "restored.\n");
    return RestoreMissingFiles(config, revival);
  }
  options.insert(revival.options.begin(), revival.options.end());
  TRY(WriteOptions(config_file, options));
  config = TRY(ReadBack(config_file));
  return Revive(config, revival);
}

Result<void> SetUp(const Invocation& invocation, const SetupFlags& flags) {
  Config config = invocation.config;
  TRY(CheckCanBegin(config));
  const PortRanges public_ports = TRY(ReadPublicPorts(config, flags.public_ports.value_or("")));
  const auto known = RecallSecrets(config);
  if (known) TRY(CheckCanResume(invocation, flags, *known));
  const std::optional<Revival> revival = TRY(FindRevival(invocation, flags, known));
  if (!known && !flags.allow_plain_sql) TRY(CheckSqlIsEncrypted(config, revival.has_value()));
  if (known && flags.dry_run) {
    fmt::print("This machine is already a node. Setup would run any missing steps and checks.\n");
  } else if (!known) {
    PrintPlan(config, revival ? "the cluster " + revival->head.cluster_id : "a new cluster");
    if (revival) PrintRevival(config, *revival);
  }
  if (flags.dry_run) return {};
  const bool asks = !known && !flags.yes;
  if (asks && !AskYesOrNo("Continue?", /*by_default=*/true)) {
    return Fail(Code::kConflict,
                "aborted, nothing was changed; pass --yes to skip the confirmation");
  }
  // MakeNode() checks this too, but only after the database has been created.
  if (!known && !flags.allow_plain_mesh && (revival || HasNoCluster(config)))
    TRY(CheckCanEncryptMesh(config));
  OptionTexts options = invocation.given;
  if (known) {
    // The daemon must not wait for an address that the operator has replaced.
    log::IfFailed("saving the node's address", RememberAddress(config));
    TRY(FollowNewAddress(config, options, invocation.config_file));
  } else {
    AddRamReserve(config, options);
  }
  TRY(ProvideDatabase(config, options, invocation.config_file, known.has_value()));
  std::size_t unrestored = 0;
  if (revival) unrestored = TRY(UseBackup(*revival, config, options, invocation.config_file));
  config = TRY(MakeNode(config, options, invocation.config_file, flags));
  const auto store = OpenStore(config);
  if (flags.public_ports) TRY(OfferPublicPorts(*store, public_ports));
  auto well = PrintConcerns(config);
  if (unrestored > 0) {
    well = Fail(Code::kNotFound,
                "the cluster is running, but the files listed above are missing: rerun this "
                "command with a backup that contains them");
  }
  if (asks) AskForProtection(config, invocation.config_file, *store);
  PrintAdvice(config, *store);

  const auto token = MakeToken(config);
  if (!token) {
    fmt::print("To add a machine, see \"By hand\" in docs/installation.md: {}\n",
               token.error().message);
    return well;
  }
  fmt::print(
      "\nTo add a machine, install the package on it and run this within an hour:\n\n"
      "    sudo sf-node join {}\n",
      ToText(*token));
  return well;
}

Result<void> Join(const Invocation& invocation, const JoinFlags& flags) {
  Config config = invocation.config;
  TRY(CheckCanBegin(config));
  if (const auto known = RecallSecrets(config);
      known && !config.sql.hosts.empty() && !WasDeleted(config)) {
    return Fail(Code::kConflict,
                "this machine is already a node of cluster {}: to complete or check it, run sudo "
                "sf-node setup; to leave the cluster, run sudo sf-node clear-host --all",
                known->cluster_id);
  }
  std::string text = flags.token;
  if (text.empty()) std::getline(std::cin, text);
  const OptionTexts shared = TRY(AskToJoin(TRY(ParseJoinToken(text)), config));
  // Options of other releases are unknown here, and defaults may change between releases.
  OptionTexts options = invocation.given;
  for (const auto& [name, own] : SharedOptions(config)) {
    const auto found = shared.find(name);
    if (found != shared.end() && found->second != own) options[name] = found->second;
  }
  AddRamReserve(config, options);
  config.sql = TRY(ParseSqlUrl(shared.at("SQL_URL")));
  TRY(RemoveAll(DatabasePasswordPath(config)));
  TRY(MakeFolders(config.storage_path));
  TRY(RenewStorageId(config));
  if (shared.contains(store::kServerAuthority) && options.contains("SQL_TLS_CA") &&
      !Exists(options["SQL_TLS_CA"])) {
    options["SQL_TLS_CA"] = config.storage_path / "server_authority.pem";
    TRY(WriteWhole(options["SQL_TLS_CA"], shared.at(store::kServerAuthority), Readable::kByAll,
                   Durability::kLasting));
  }
  if (options.contains("SQL_TLS_CA")) config.sql_tls_ca = options["SQL_TLS_CA"];
  if (shared.contains(store::kDatabaseAuthority))
    TRY(TrustDatabase(config, shared.at(store::kDatabaseAuthority)));
  if (shared.contains(store::kDatabaseClients)) {
    std::string clients = shared.at(store::kDatabaseClients);
    for (const SqlUrl::Host& host : config.sql.hosts) clients += "," + host.name;
    TRY(AdmitOnly(config, ParseDatabaseClients(clients)));
    AwaitAdmission(config);
  }
  config = TRY(MakeNode(config, options, invocation.config_file, flags));
  if (!flags.no_database) OfferDatabaseCopy(config);
  return PrintConcerns(config);
}

}  // namespace

Command SetupCommand() {
  const auto flags = std::make_shared<SetupFlags>();
  return {.name = "setup",
          .description =
              "Make this host the first node of a cluster. It sets up the database, certificates, "
              "the service and a login for sf, and prints the command for the next machine. Global "
              "options are written to the configuration file. It is safe to repeat.",
          .parameters = {{"--from",
                          &flags->from,
                          "recover the cluster from this backup, after all its machines were lost",
                          {.value_name = "DIR", .path = ParameterRules::Path::kExisting}},
                         YesFlag(flags->yes),
                         {"--dry-run", &flags->dry_run, "print the plan, and change nothing"},
                         PlainMeshFlag(flags->allow_plain_mesh),
                         {"--allow-plain-sql", &flags->allow_plain_sql,
                          "use a database on another machine without TLS"},
                         {"--open-ports", &flags->open_ports, kOpenPortsHelp},
                         {"--publish",
                          &flags->public_ports,
                          "ports that can be published on the nodes' own addresses, such as "
                          "80,443,20000-29999, or none; replaces the previous list",
                          {.value_name = "PORTS"}}},
          .needs = Needs::kGivenOptions,  // It would replace an unusable SQL_URL.
          .run = [flags](const Invocation& invocation) { return SetUp(invocation, *flags); }};
}

Command JoinCommand() {
  const auto flags = std::make_shared<JoinFlags>();
  return {
      .name = "join",
      .description = "Add this host to a cluster.",
      .parameters = {{"--yes", &flags->yes, "has no effect, because join never prompts"},
                     {"TOKEN", &flags->token,
                      "the token printed by sf-node setup (default: read it from standard input)"},
                     {"--open-ports", &flags->open_ports, kOpenPortsHelp},
                     {"--no-database", &flags->no_database,
                      "do not create a database replica here, even if there are fewer than three"}},
      .needs = Needs::kOptions,
      .run = [flags](const Invocation& invocation) { return Join(invocation, *flags); }};
}

Result<Config> MakeNode(Config config, OptionTexts options, const std::string& config_file,
                        const NodeFlags& flags) {
  log::SetUp(log::Level::kWarn, config.log_format);  // The steps are printed.
  TRY(MakeFolders(config.storage_path));
  const auto store = OpenStore(config);
  TRY(FetchSecrets(config, *store));
  TRY(AddCertificate(config, *store, options));
  TRY(PublishOwnDatabase(config, *store));
  if (TRY(store->nodes.List()).empty()) {
    TRY(EncryptNewMesh(config, *store, flags.allow_plain_mesh));
    if (HasOwnDatabase(config) && Exists(DatabaseClientsPath(config)))
      TRY(CloseNewDatabase(*store));
  }
  options.emplace("NODE_NAME", config.node_name);  // also if the host is called otherwise one day
  const bool changed = TRY(WriteOptions(config_file, options));
  config = TRY(ReadBack(config_file));

  if (flags.open_ports) {
    TRY(OpenPorts(config));
    TRY(ChangeUnit("sf-ports", UnitAction::kStart));
  }
  TRY(ChangeUnit("sf-node", changed ? UnitAction::kRestart : UnitAction::kStart));
  fmt::print("The sf-node service is running. Web UI: {}/ui\n", ApiUrl(config));
  const auto settings = WriteUserSettings(config, *store);
  fmt::print("{}\n", settings ? *settings
                              : "Cannot write the settings for sf: " + settings.error().message);
  return config;
}

}  // namespace sf
