// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/database_copies.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <vector>

#include <fmt/ranges.h>
#include "node/base/file.h"
#include "node/base/terminal.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/close_database.h"
#include "node/commands/database/local_copy.h"
#include "node/commands/database/move_database.h"
#include "node/commands/database/new_address.h"
#include "node/commands/database/own_database.h"
#include "node/commands/database/position.h"
#include "node/commands/systemd_unit.h"
#include "node/daemon/settings.h"
#include "node/process/child_process.h"
#include "node/store/tombstones.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

struct Copy {
  std::string ip;
  bool ready = false;  ///< it can be used
  std::string state;
  std::optional<DatabasePosition> at = {};  ///< none: it does not answer
  bool synced = false;                      ///< it is ready, and neither desynced nor catching up

  std::int64_t change() const { return at ? at->change : -1; }
};

/// Asks one copy itself, and not the one that the nodes use.
Copy Ask(const Config& config, const std::string& ip, const std::string& authority = {}) {
  store::DatabaseOptions options = ToDatabaseOptions(config);
  if (!authority.empty()) options.authority = authority;
  options.hosts = {{ip, store::kOwnDatabasePort}};
  options.connections = 1;
  options.patience = 2s;
  const auto rows = store::Database(options).Query(
      "SHOW GLOBAL STATUS WHERE variable_name IN ('wsrep_ready', 'wsrep_cluster_status',"
      " 'wsrep_cluster_state_uuid', 'wsrep_last_committed', 'wsrep_local_state',"
      " 'wsrep_desync_count')");
  if (!rows) return {ip, false, "not responding"};
  std::map<std::string, std::string> found;
  for (const store::Row& row : *rows) found[row.Text(0)] = row.Text(1);
  Copy copy;
  copy.ip = ip;
  copy.ready = found["wsrep_ready"] == "ON";
  copy.at = {found["wsrep_cluster_state_uuid"],
             store::Row({found["wsrep_last_committed"]}).Integer(0)};
  const bool is_desynced = store::Row({found["wsrep_desync_count"]}).Integer(0) > 0;
  copy.synced = copy.ready && found["wsrep_local_state"] == "4" && !is_desynced;
  copy.state = copy.synced                                  ? "ready"
               : found["wsrep_cluster_status"] != "Primary" ? "no quorum"
               : is_desynced                                ? "desynced"
                                                            : "catching up";
  return copy;
}

std::vector<Copy> AskAll(const Config& config) {
  // This host learns of a new copy within seconds.
  const auto list = OpenStore(config)->cluster.DatabaseHosts();
  const auto hosts = ParseSqlHosts(list.value_or(""));
  std::vector<Copy> copies;
  for (const SqlUrl::Host& host : hosts.value_or(config.sql.hosts)) {
    copies.push_back(Ask(config, host.name));
  }
  return copies;
}

/// The last changes of copies that wait to start.
void AskWaiting(std::vector<Copy>& copies) {
  const bool others_run = std::ranges::any_of(copies, &Copy::ready);
  for (Copy& copy : copies) {
    if (copy.at) continue;
    const auto peers = AskDatabasePeers({copy.ip});
    if (peers && peers->front().state == ReplicaState::kNoPosition)
      copy.state = "disk needs repair";
    if (!peers || !peers->front().stopped_at) continue;
    copy.state = others_run ? "waiting; see its log" : "waiting for the others";
    copy.at = peers->front().stopped_at;
  }
}

std::string ToTable(const std::vector<Copy>& copies) {
  std::int64_t last = -1;
  for (const Copy& copy : copies) last = std::max(last, copy.change());
  std::string table =
      fmt::format("{:<22} {:<26} {:>12} {:>8}\n", "HOST", "STATE", "CHANGES", "BEHIND");
  for (const Copy& copy : copies) {
    const bool known = copy.change() >= 0;
    table += fmt::format("{:<22} {:<26} {:>12} {:>8}\n", copy.ip, copy.state,
                         known ? std::to_string(copy.change()) : "-",
                         known ? std::to_string(last - copy.change()) : "-");
  }
  return table;
}

Result<void> CheckHasCopies(const Config& config) {
  if (IsOwnDatabase(config)) return {};
  return Fail(Code::kConflict, "this cluster's database is not managed by sf-node ({})",
              config.sql.hosts.empty() ? "SQL_URL is not set" : WithoutPassword(config.sql));
}

/// Of copies with the same changes only one may go on, because two people may try that at once.
Result<void> CheckMayGoOnAlone(const Config& config, const std::vector<Copy>& copies) {
  if (std::ranges::any_of(copies, &Copy::ready))
    return Fail(Code::kConflict,
                "the database is available and needs no recovery; nothing was changed");
  const auto own = std::ranges::find(copies, config.node_ip, &Copy::ip);
  if (own == copies.end())
    return Fail(Code::kConflict, "this machine is no longer one of the database replicas");
  if (!own->at || !Exists(TRY(LocalCopy::Read()).folder / "ibdata1")) {
    return Fail(Code::kUnavailable,
                "the database fails to start on this machine: see journalctl -u sf-database");
  }
  for (auto other = copies.begin(); other != copies.end(); ++other) {
    if (!other->at) continue;
    if (IsBehind(*own->at, *other->at))
      return Fail(Code::kConflict, "{} has newer changes: run this command there", other->ip);
    const int ours = own->at->precedence;
    const int theirs = other->at->precedence;
    const bool comes_first = ours != theirs ? theirs > ours : other < own;
    if (comes_first && own->change() >= 0 && ToText(*other->at) == ToText(*own->at)) {
      return Fail(Code::kConflict,
                  "{} has the same changes and takes precedence: run this command there",
                  other->ip);
    }
  }
  return {};
}

Result<void> ShowDatabase(const Config& config) {
  TRY(CheckHasCopies(config));
  auto copies = AskAll(config);
  AskWaiting(copies);
  fmt::print("{}", ToTable(copies));
  fmt::print(stderr, "{}", DescribeDatabaseClients(config));
  const auto ready = std::ranges::count_if(copies, &Copy::synced);
  if (ready == static_cast<std::ptrdiff_t>(copies.size())) return {};
  return Fail(Code::kUnavailable, "{} of {} replicas ready", ready, copies.size());
}

/// If there are enough replicas, the new one replaces one that does not respond.
Result<void> AddDatabaseCopy(const Config& config) {
  TRY(CheckCanChangeServices());
  TRY(CheckHasCopies(config));
  const auto store = OpenStore(config);
  const auto copies = AskAll(config);
  if (!HasDatabase(config) && copies.size() >= kDatabaseCopies) {
    const auto lost = std::ranges::find(copies, -1, &Copy::change);
    if (lost == copies.end()) {
      return Fail(Code::kConflict, "the database already has {} replicas, and all are responding",
                  copies.size());
    }
    TRY(store->cluster.RemoveDatabaseHost(lost->ip));
    fmt::print("This machine replaces replica {}, which is not responding.\n", lost->ip);
  }
  TRY(CopyDatabase(config, *store));
  return ShowDatabase(config);
}

/// Makes this host's replica the database, although there is no quorum. Prints what may be lost.
Result<void> RecoverDatabase(const Config& config, bool yes) {
  TRY(CheckCanChangeServices());
  TRY(CheckHasCopies(config));
  TRY(CheckReplicaAddress());
  if (!HasDatabase(config)) {
    return Fail(Code::kConflict, "this machine has no database replica: run this on one of {}",
                ToText(config.sql.hosts));
  }
  auto copies = AskAll(config);
  AskWaiting(copies);
  fmt::print("{}", ToTable(copies));
  TRY(CheckMayGoOnAlone(config, copies));
  const auto& own = std::ranges::find(copies, config.node_ip, &Copy::ip)->at;
  for (const Copy& copy : copies) {
    if (copy.at && (copy.at->history == own->history || IsBehind(*copy.at, *own))) continue;
    fmt::print("{}: {}. Changes that exist only on that replica will be lost.\n", copy.ip,
               copy.at ? "history has diverged" : copy.state);
  }
  if (!yes) {
    if (!AskYesOrNo("Continue without it?")) {
      return Fail(Code::kConflict,
                  "aborted, nothing was changed; pass --yes to skip the confirmation");
    }
    copies = AskAll(config);
    AskWaiting(copies);
    TRY(CheckMayGoOnAlone(config, copies));
  }
  TRY(BeginAlone());
  return store::DistrustDeadlines(OpenStore(config)->database);
}

Command AddReplicaCommand() {
  return {
      .name = "add",
      .description =
          "Create a replica on this host, either an additional one or to replace one that is down.",
      .run = [](const Invocation& invocation) { return AddDatabaseCopy(invocation.config); }};
}

Command RecoverCommand() {
  const auto yes = std::make_shared<bool>();
  return {.name = "recover",
          .description = "Continue with this host's replica alone, if the others will not return.",
          .parameters = {YesFlag(*yes)},
          .run = [yes](const Invocation& invocation) {
            return RecoverDatabase(invocation.config, *yes);
          }};
}

Command PromoteCommand() {
  Command command = RecoverCommand();
  command.name = "promote";
  command.description = "Another name for database recover.";
  command.listing = Command::Listing::kOnlyInReference;
  return command;
}

}  // namespace

Command DatabaseCommand() {
  return {.name = "database",
          .description =
              "List or change the replicas of the database. The first three machines of a cluster "
              "have one.",
          .subcommands = {AddReplicaCommand(), RecoverCommand(), MoveDatabaseCommand(),
                          CloseDatabaseCommand(), AdmitClientCommand(), DenyClientCommand(),
                          PromoteCommand()},
          .run = [](const Invocation& invocation) { return ShowDatabase(invocation.config); }};
}

bool HasOnlyCopy(const Config& config) {
  return std::ranges::none_of(
      AskAll(config), [&](const Copy& copy) { return copy.ready && copy.ip != config.node_ip; });
}

Result<void> EncryptDatabase(const Config& config) {
  TRY(CheckCanChangeServices());
  if (!IsOwnDatabase(config) || !HasDatabase(config)) {
    return Fail(
        Code::kConflict,
        "run this on a machine with a database replica; for an external database, set SQL_TLS_CA");
  }
  const auto store = OpenStore(config);
  const auto copies = AskAll(config);
  if (copies.size() > 1 && !std::ranges::all_of(copies, &Copy::synced)) return ShowDatabase(config);
  // The file of the shared identity also has its key, which a client ignores.
  const auto is_plain = [&](const std::string& ip) {
    return !Exists(kDatabaseIdentity) || !Ask(config, ip, kDatabaseIdentity).at;
  };
  if (is_plain(config.node_ip)) {
    fmt::print("Restarting the replica on this machine.\n");
    TRY(StartOwnDatabase(config));
    TRY(RestartOwnDatabase());
  }
  std::vector<std::string> plain;
  for (const Copy& copy : copies) {
    if (is_plain(copy.ip)) plain.push_back(copy.ip);
  }
  if (!plain.empty()) {
    fmt::print("Now run this command on {}. The nodes switch to TLS after the last replica.\n",
               fmt::join(plain, ", then on "));
    return {};
  }
  TRY(TrustDatabase(config,
                    TRY(store->cluster.GetOrMake(store::kDatabaseAuthority, TRY(OwnAuthority())))));
  fmt::print("All nodes will use verified TLS to the database within 10 s.\n");
  return {};
}

void OfferDatabaseCopy(const Config& config) {
  const auto store = OpenStore(config);
  const auto list = store->cluster.DatabaseHosts();
  const auto hosts = ParseSqlHosts(list.value_or(""));
  if (!hosts) return;  // It is a database of the operator.
  const bool is_listed = std::ranges::contains(*hosts, config.node_ip, &SqlUrl::Host::name);
  const std::size_t copies = hosts->size() + (is_listed ? 0 : 1);
  if (copies > kDatabaseCopies) return;
  if (const auto copied = CopyDatabase(config, *store); !copied) {
    fmt::print("This machine has no database replica: {}\n", copied.error().message);
    return;
  }
  fmt::print("This machine has replica {} of the database. {}\n", copies,
             copies == 2 ? "If the first machine is lost, run sudo sf-node database recover here; "
                           "with a third machine, failover is automatic."
                         : "The database survives the loss of any one machine.");
}

}  // namespace sf
