// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/close_database.h"

#include <fmt/ranges.h>

#include <chrono>
#include <thread>
#include <vector>

#include "node/base/file.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/local_copy.h"
#include "node/commands/systemd_unit.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/settings.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

constexpr const char* kAllNodes = "nodes";

/// Galera passes this on to the other copies.
Result<void> RequireTls() {
  TRY(AskLocalCopy("ALTER USER shakenfist@'%' REQUIRE SSL"));
  return {};
}

bool Admits(const Config& config, const SqlUrl::Host& host) {
  store::DatabaseOptions options = ToDatabaseOptions(config);
  options.hosts = {{host.name, host.port}};
  options.connections = 1;
  options.patience = 1s;
  return store::Database(options).Query("SHOW STATUS LIKE 'wsrep_ready'").has_value();
}

Result<void> CloseDatabase(const Config& config) {
  TRY(CheckCanChangeServices());
  if (!IsOwnDatabase(config) || !HasDatabase(config))
    return Fail(Code::kConflict,
                "run this on a machine with a replica of the database that sf-node setup created");
  const auto store = OpenStore(config);
  TRY(store->cluster.AddToList(store::kDatabaseClients, kAllNodes));
  fmt::print(
      "Within 10 s, all replicas will admit only nodes. To admit other hosts: sudo sf-node "
      "database admit NETBLOCK\n");
  if (TRY(store->cluster.GetOrEmpty(store::kDatabaseAuthority)).empty()) {
    fmt::print(
        "The database does not use TLS yet. Run sudo sf-node encrypt database, then rerun this "
        "command.\n");
    return {};
  }
  TRY(RequireTls());
  fmt::print("The database now requires TLS.\n");
  return {};
}

Result<void> ChangeDatabaseClients(const Config& config, const std::string& typed, bool admits) {
  const Netblock netblock = !typed.contains('/') ? Netblock::Of(TRY(IpAddress::Parse(typed)))
                                                 : TRY(Netblock::Parse(typed));
  const auto store = OpenStore(config);
  const std::string list = TRY(store->cluster.GetOrEmpty(store::kDatabaseClients));
  if (list.empty())
    return Fail(Code::kConflict,
                "the database is open to all hosts: run sudo sf-node database close first");
  if (admits) {
    TRY(store->cluster.AddToList(store::kDatabaseClients, ToString(netblock)));
    fmt::print("Within 10 s, all replicas will admit {}.\n", ToString(netblock));
    return {};
  }
  if (!ParseDatabaseClients(list).contains(netblock))
    return Fail(Code::kNotFound, "{} is not in the list of admitted clients ({})",
                ToString(netblock), list);
  TRY(store->cluster.RemoveFromList(store::kDatabaseClients, ToString(netblock)));
  if (netblock.size() == 1)
    TRY(store->cluster.RemoveFromList(store::kDatabaseClients, ToString(netblock.network())));
  fmt::print("Within 10 s, all replicas will refuse new connections from {}, except from nodes.\n",
             ToString(netblock));
  return {};
}

}  // namespace

Command CloseDatabaseCommand() {
  return {.name = "close",
          .description =
              "Admit only nodes to the database, and only with TLS. That is the default in a new "
              "cluster.",
          .run = [](const Invocation& invocation) { return CloseDatabase(invocation.config); }};
}

Command AdmitClientCommand() {
  const auto netblock = std::make_shared<std::string>();
  return {
      .name = "admit",
      .description = "Let other hosts reach the closed database.",
      .parameters = {{"NETBLOCK", netblock.get(), "an address or a subnet", {.required = true}}},
      .run = [netblock](const Invocation& invocation) {
        return ChangeDatabaseClients(invocation.config, *netblock, /*admits=*/true);
      }};
}

Command DenyClientCommand() {
  const auto netblock = std::make_shared<std::string>();
  return {.name = "deny",
          .description = "Undo database admit.",
          .parameters =
              {{"NETBLOCK", netblock.get(), "as passed to database admit", {.required = true}}},
          .run = [netblock](const Invocation& invocation) {
            return ChangeDatabaseClients(invocation.config, *netblock, /*admits=*/false);
          }};
}

Result<void> CloseNewDatabase(store::Store& store) {
  TRY(store.cluster.AddToList(store::kDatabaseClients, kAllNodes));
  return RequireTls();
}

Result<void> GuardLocalCopy() {
  Config config;
  config.storage_path = TRY(LocalCopy::Read()).folder.parent_path();
  return GuardDatabase(config);
}

void AwaitAdmission(const Config& config) {
  const auto deadline = std::chrono::steady_clock::now() + 20s;
  std::vector<SqlUrl::Host> waiting = config.sql.hosts;
  for (;;) {
    std::erase_if(waiting, [&](const SqlUrl::Host& host) { return Admits(config, host); });
    if (waiting.empty()) return;
    if (std::chrono::steady_clock::now() > deadline) break;
    std::this_thread::sleep_for(200ms);
  }
  fmt::print(
      "The database is not responding at {}. A replica admits this machine once the replica's node "
      "is running.\n",
      ToText(waiting));
}

std::string DescribeDatabaseClients(const Config& config) {
  const auto list = ReadWhole(DatabaseClientsPath(config));
  if (!list)
    return "The database accepts connections from anywhere; to close it: sudo sf-node database "
           "close\n";
  std::vector<std::string> clients;
  for (const Netblock& client : ParseDatabaseClients(*list))
    clients.push_back(client.size() == 1 ? ToString(client.network()) : ToString(client));
  return fmt::format("The database admits only {}.\n", fmt::join(clients, ", "));
}

}  // namespace sf
