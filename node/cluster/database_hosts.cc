// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/database_hosts.h"

#include <algorithm>
#include <vector>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/store/database_move.h"
#include "node/store/nodes/cluster_store.h"

namespace sf {
namespace {

/// Two lines: SQL_URL as in the options, and that of today.
std::filesystem::path MovedDatabasePath(const Config& config) {
  return config.storage_path / "moved_database";
}

}  // namespace

// The list is newer than SQL_URL, and has none of its hosts if they have left the cluster. So only
// the port tells.
bool IsOwnDatabase(const Config& config) {
  return !config.sql.hosts.empty() && config.sql.hosts.front().port == store::kOwnDatabasePort;
}

std::filesystem::path DatabaseHostsPath(const std::filesystem::path& storage) {
  return storage / "database_hosts";
}

void RecallDatabaseHosts(Config& config) {
  const std::string moved = ReadWhole(MovedDatabasePath(config)).value_or("");
  if (const std::string from = ToText(config.sql) + "\n"; moved.starts_with(from)) {
    const auto now = ParseSqlUrl(Trimmed(std::string_view(moved).substr(from.size())));
    if (now) config.sql = *now;
  }
  const auto text = ReadWhole(DatabaseHostsPath(config.storage_path));
  const auto hosts = ParseSqlHosts(Trimmed(text.value_or("")));
  if (hosts && IsOwnDatabase(config)) config.sql.hosts = *hosts;
}

bool FollowDatabaseMove(const Config& config, store::Database& database) {
  const auto url = store::NewAddress(database);
  if (!url) return false;
  log::IfFailed("following the database", TrustDatabase(config, store::NewAuthority(database)));
  const auto kept =
      WriteWhole(MovedDatabasePath(config), fmt::format("{}\n{}\n", ToText(config.sql), *url),
                 Readable::kByOwner, Durability::kLasting);
  if (!kept) log::Warn("the database has moved, but {}", kept.error().message);
  return kept.has_value();
}

void FollowDatabaseHosts(const Config& config, store::Database& database, const std::string& list) {
  const auto hosts = ParseSqlHosts(list);
  if (!hosts || !IsOwnDatabase(config)) return;
  std::vector<store::DatabaseOptions::Host> all;
  for (const auto& [name, port] : *hosts) all.push_back({name, port});
  database.SetHosts(all);
  const auto path = DatabaseHostsPath(config.storage_path);
  if (const auto known = ReadWhole(path); known && Trimmed(*known) == list) return;
  log::Info("the database has other hosts now hosts={}", list);
  const auto kept = WriteWhole(path, list + "\n", Readable::kByAll, Durability::kLasting);
  if (!kept) log::Warn("the database's hosts are not on the disk error={}", kept.error().message);
}

std::filesystem::path DatabaseAuthorityPath(const Config& config) {
  return config.storage_path / "database_authority.pem";
}

Result<bool> TrustDatabase(const Config& config, const std::string& authority) {
  if (authority.empty() || ReadWhole(DatabaseAuthorityPath(config)) == authority) return false;
  TRY(WriteWhole(DatabaseAuthorityPath(config), authority, Readable::kByAll, Durability::kLasting));
  return true;
}

std::filesystem::path DatabasePasswordPath(const Config& config) {
  return config.storage_path / "database_password";
}

std::string DatabasePassword(const Config& config) {
  return store::PasswordsOf(ToDatabaseOptions(config)).front();
}

bool HasDatabase(const Config& config) {
  Config now = config;
  RecallDatabaseHosts(now);
  const SqlUrl::Host self{config.node_ip, store::kOwnDatabasePort};
  return std::ranges::contains(now.sql.hosts, self);
}

std::size_t CountDatabaseHosts(const std::string& list) {
  const auto hosts = ParseSqlHosts(list);
  return hosts ? hosts->size() : 0;
}

store::DatabaseOptions ToDatabaseOptions(const Config& config) {
  store::DatabaseOptions options;
  for (const auto& host : config.sql.hosts) options.hosts.push_back({host.name, host.port});
  options.user = config.sql.user;
  options.password = config.sql.password;
  if (IsOwnDatabase(config)) options.password_file = DatabasePasswordPath(config).string();
  options.database = config.sql.database;
  options.connections = config.database_connections;
  options.unverified_without_file = IsOwnDatabase(config);
  options.authority =
      IsOwnDatabase(config) ? DatabaseAuthorityPath(config).string() : config.sql_tls_ca;
  return options;
}

}  // namespace sf
