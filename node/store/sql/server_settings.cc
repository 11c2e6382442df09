// SPDX-License-Identifier: Apache-2.0
#include "node/store/sql/server_settings.h"

#include <algorithm>
#include <map>

#include "node/store/nodes/cluster_store.h"
#include "node/store/sql/connection.h"

namespace sf::store {
namespace {

// For sf-node check, backup, a migration and an administrator's client.
constexpr std::int64_t kSpareConnections = 10;
// The servers' default. A node that finds its server frozen costs a few of them.
constexpr std::int64_t kConnectErrors = 100;

struct Limit {
  const char* name;
  std::int64_t needed;
  bool zero_is_none = false;  ///< 0 stands for no limit
};

/// The number of nodes, including this one.
std::int64_t CountNodes(Database& database) {
  const auto rows = database.Query("SELECT COUNT(*) FROM nodes WHERE state <> 'deleted'");
  return rows ? std::max<std::int64_t>(rows->at(0).Integer(0), 1)
              : 1;  // There may be no table yet.
}

void Add(std::string& text, const std::string& more) { text += (text.empty() ? "" : ", ") + more; }

}  // namespace

std::string AdviseOnFlush(const std::string& version, const std::string& flush) {
  // MySQL lowers 3 to 2, which flushes only once a second.
  const std::string safe = !version.contains("MariaDB") ? "1" : "3";
  if (flush == safe) return "";
  return fmt::format(
      "set innodb_flush_log_at_trx_commit={}, or a power cut can lose acknowledged changes", safe);
}

SettingsReport CheckServerSettings(Database& database, const DatabaseOptions& options) {
  const auto rows = database.Query(
      "SHOW VARIABLES WHERE variable_name IN ('max_connections', 'max_user_connections',"
      " 'max_prepared_stmt_count', 'max_connect_errors', 'wsrep_on', 'version',"
      " 'innodb_flush_log_at_trx_commit')");
  if (!rows) return {"unknown", rows.error().message};
  std::map<std::string, std::string> found;
  for (const Row& row : *rows) found[row.Text(0)] = row.Text(1);

  const std::size_t hosts = options.hosts.size();
  // With several hosts, one more connection to each tests whether it is ready.
  const auto connections =
      static_cast<std::int64_t>(options.connections + (hosts > 1 ? 1 : 0)) * CountNodes(database) +
      kSpareConnections;
  const Limit limits[] = {
      {"max_connections", connections},
      {"max_user_connections", connections, true},
      {"max_prepared_stmt_count", connections * std::int64_t{kPreparedPerConnection}},
      {"max_connect_errors", kConnectErrors}};
  SettingsReport report;
  for (const Limit& limit : limits) {
    const std::string& value = found[limit.name];
    const std::int64_t number = Row({value}).Integer(0);
    Add(report.text, fmt::format("{}={}", limit.name, value));
    if (number >= limit.needed || (limit.zero_is_none && number == 0)) continue;
    Add(report.advice, fmt::format("set {}={} or more", limit.name, limit.needed));
  }
  // The replicas of `sf-node setup` get this setting at their next start.
  const bool is_own = hosts > 0 && options.hosts.front().port == kOwnDatabasePort;
  if (found["wsrep_on"] == "ON" && !is_own) {
    const std::string& flush = found["innodb_flush_log_at_trx_commit"];
    Add(report.text, "innodb_flush_log_at_trx_commit=" + flush);
    if (const std::string advice = AdviseOnFlush(found["version"], flush); !advice.empty())
      Add(report.advice, advice);
  }
  if (hosts > 1) {
    const std::string& galera = found["wsrep_on"];
    Add(report.text, fmt::format("wsrep_on={}", galera.empty() ? "missing" : galera));
    if (galera != "ON") {
      Add(report.advice,
          "specify only one host in SQL_URL, or join its hosts into one Galera cluster");
    }
  }
  return report;
}

}  // namespace sf::store
