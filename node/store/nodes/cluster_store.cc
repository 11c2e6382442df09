// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/cluster_store.h"

#include "node/base/text.h"

namespace sf::store {
namespace {

constexpr std::string_view kDatabaseHosts = "database_hosts";

std::string HostOf(const std::string& ip) { return fmt::format("{}:{}", ip, kOwnDatabasePort); }

constexpr int kLifetime = 3600;              // seconds
constexpr int kRemembered = 30 * 24 * 3600;  // seconds, to explain why one is refused
constexpr std::size_t kDigestBytes = 32;
constexpr const char* kAskForAnother = "to get a new one, run sudo sf-node setup on a node";

std::string DigestOf(const std::string& secret) { return HexDigest(secret, kDigestBytes); }

}  // namespace

Result<std::string> ClusterStore::GetOrMake(SettingName name, const std::string& fresh) {
  const auto known = Get(name);
  if (known || known.error().code != Code::kNotFound) return known;
  // If two nodes start a cluster at once, the primary key decides whose value is stored.
  TRY(
      database_.Execute("INSERT INTO cluster (name, value) VALUES (?, ?)"
                        " ON DUPLICATE KEY UPDATE value = value",
                        name.value, fresh));
  return Get(name);
}

Result<std::string> ClusterStore::Get(SettingName name) const {
  const auto rows = TRY(database_.Query("SELECT value FROM cluster WHERE name = ?", name.value));
  if (rows.empty()) return Fail(Code::kNotFound, "cluster setting {} does not exist", name.value);
  return rows.front().Text(0);
}

Result<void> ClusterStore::Replace(SettingName name, const std::string& from,
                                   const std::string& to) {
  if (TRY(database_.Execute("UPDATE cluster SET value = ? WHERE name = ? AND value = ?", to,
                            name.value, from)) == 0) {
    return Fail(Code::kConflict, "cluster setting {} was modified concurrently", name.value);
  }
  return {};
}

Result<std::string> ClusterStore::GetOrEmpty(SettingName name) const {
  const auto value = Get(name);
  return !value && value.error().code == Code::kNotFound ? std::string() : value;
}

Result<void> ClusterStore::Set(SettingName name, const std::string& value) {
  TRY(
      database_.Execute("INSERT INTO cluster (name, value) VALUES (?, ?) ON DUPLICATE KEY UPDATE "
                        "value = VALUES(value)",
                        name.value, value));
  return {};
}

Result<void> ClusterStore::AddToList(SettingName name, const std::string& entry) {
  TRY(
      database_.Execute("INSERT INTO cluster (name, value) VALUES (?, ?)"
                        " ON DUPLICATE KEY UPDATE value = IF(FIND_IN_SET(VALUES(value), value) > 0,"
                        " value, CONCAT_WS(',', NULLIF(value, ''), VALUES(value)))",
                        name.value, entry));
  return {};
}

Result<void> ClusterStore::RemoveFromList(SettingName name, const std::string& entry) {
  return database_.OnOneConnection<void>(
      [&](Session& session) { return store::RemoveFromList(session, name, entry); });
}

Result<std::string> ClusterStore::DatabaseHosts() const { return GetOrEmpty(kDatabaseHosts); }

Result<void> ClusterStore::AddDatabaseHost(const std::string& ip) {
  return AddToList(kDatabaseHosts, HostOf(ip));
}

Result<void> ClusterStore::RemoveDatabaseHost(const std::string& ip) {
  return RemoveFromList(kDatabaseHosts, HostOf(ip));
}

Result<SettingValues> ReadAllSettings(Session& session) {
  SettingValues values;
  for (const Row& row : TRY(session.Query("SELECT name, value FROM cluster")))
    values[row.Text(0)] = row.Text(1);
  return values;
}

Result<void> DeleteSettingsIf(
    Session& session,
    const std::function<bool(const Setting&, const std::string& value)>& is_dropped) {
  for (const auto& [name, value] : TRY(ReadAllSettings(session))) {
    if (is_dropped(DescribeSetting(name), value))
      TRY(session.Execute("DELETE FROM cluster WHERE name = ?", name));
  }
  return {};
}

Result<void> RemoveFromList(Session& session, SettingName name, const std::string& entry) {
  TRY(
      session.Execute("UPDATE cluster SET value = TRIM(BOTH ',' FROM"
                      " REPLACE(CONCAT(',', value, ','), CONCAT(',', ?, ','), ','))"
                      " WHERE name = ?",
                      entry, name.value));
  return {};
}

Result<void> RemoveDatabaseHost(Session& session, const std::string& ip) {
  return RemoveFromList(session, kDatabaseHosts, HostOf(ip));
}

Result<void> JoinTokenStore::Add(const std::string& secret) {
  TRY(database_.Execute("DELETE FROM join_tokens WHERE expires_at < UNIX_TIMESTAMP(NOW(6)) - ?",
                        kRemembered));
  TRY(
      database_.Execute("INSERT INTO join_tokens (digest, expires_at)"
                        " VALUES (?, UNIX_TIMESTAMP(NOW(6)) + ?)",
                        DigestOf(secret), kLifetime));
  return {};
}

Result<void> JoinTokenStore::WithdrawUnused() {
  TRY(database_.Execute("DELETE FROM join_tokens WHERE used_by = ''"));
  return {};
}

Result<void> JoinTokenStore::Use(const std::string& secret, const NodeId& node) {
  const std::string digest = DigestOf(secret);
  if (TRY(database_.Execute("UPDATE join_tokens SET used_by = ?"
                            " WHERE digest = ? AND used_by = '' AND"
                            " expires_at > UNIX_TIMESTAMP(NOW(6))",
                            node, digest)) == 1) {
    return {};
  }
  const auto rows =
      TRY(database_.Query("SELECT used_by FROM join_tokens WHERE digest = ?", digest));
  if (rows.empty()) {
    return Fail(Code::kForbidden,
                "the token was not issued by this cluster, or has been revoked; {}",
                kAskForAnother);
  }
  const std::string& used_by = rows.front().Text(0);
  if (used_by.empty()) {
    return Fail(Code::kForbidden, "the token has expired (tokens are valid for one hour); {}",
                kAskForAnother);
  }
  return Fail(Code::kForbidden,
              "the token was already used by node {}, and can only be used once; {}", used_by,
              kAskForAnother);
}

}  // namespace sf::store
