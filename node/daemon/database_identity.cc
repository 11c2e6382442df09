// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/database_identity.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "node/base/file.h"
#include "node/cluster/database_hosts.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

/// The copies restart in the order of their list, so at most one is away.
Result<void> CheckTurnToRestart(const Config& config, store::Store& store,
                                const std::string& rotation) {
  const std::vector<NodeRecord> nodes = TRY(store.nodes.List());
  for (const SqlUrl::Host& host : config.sql.hosts) {
    if (host.name == config.node_ip) break;
    const auto node = std::ranges::find(nodes, host.name, &NodeRecord::ip);
    if (node != nodes.end() && node->rotation != rotation)
      return Fail(Code::kNotReady, "waiting for the database replica on {} to restart first",
                  node->name);
  }
  for (const SqlUrl::Host& host : config.sql.hosts) TRY(CountConnectedCopies(config, host.name));
  return {};
}

}  // namespace

Result<std::size_t> CountConnectedCopies(const Config& config, const std::string& ip) {
  store::DatabaseOptions options = ToDatabaseOptions(config);
  options.hosts = {{ip, store::kOwnDatabasePort}};
  options.connections = 1;
  options.patience = std::chrono::seconds(2);
  store::Database copy(options);
  const auto status = [&copy](const char* statement) -> Result<store::Row> {
    const auto rows = TRY(copy.Query(statement));
    return rows.empty() ? store::Row({std::nullopt, std::nullopt}) : rows.front();
  };
  if (TRY(status("SHOW GLOBAL VARIABLES LIKE 'wsrep_on'")).Text(1) != "ON") return std::size_t{1};
  if (TRY(status("SHOW GLOBAL STATUS LIKE 'wsrep_local_state_comment'")).Text(1) != "Synced")
    return Fail(Code::kUnavailable, "the database replica at {} is not ready", ip);
  return static_cast<std::size_t>(
      TRY(status("SHOW GLOBAL STATUS LIKE 'wsrep_cluster_size'")).Integer(1));
}

Result<void> FollowDatabaseIdentity(Config config, store::Store& store,
                                    const store::SharedSecrets& secrets) {
  const store::SharedSecret& identity = secrets.database_identity;
  if (identity.used.empty() || !HasDatabase(config)) return {};
  RecallDatabaseHosts(config);
  const std::string wanted = identity.used + store::CertificatesOf({identity.spare});
  if (TRY(ReadWhole(kDatabaseIdentity)) == wanted) {
    TRY(CountConnectedCopies(config, config.node_ip));
    return {};
  }
  TRY(CheckTurnToRestart(config, store, secrets.rotation));
  TRY(WriteWhole(kNextDatabaseIdentity, wanted, Readable::kByOwner, Durability::kOrdinary));
  TRY(RunChild({"systemctl", "--no-block", "try-restart", "sf-database"}, {}));
  return Fail(Code::kNotReady, "the database replica on this host is restarting");
}

}  // namespace sf
