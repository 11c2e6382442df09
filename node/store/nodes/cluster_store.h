// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>

#include "node/base/id.h"
#include "node/store/nodes/settings.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The port of a database that `sf-node setup` made. The next three are for its copies: see
/// node/commands/database/own_database.h.
inline constexpr int kOwnDatabasePort = 13306;

/// Names of settings. The first has the certificate by which nodes verify that database, the second
/// the number of a net::Encryption.
inline constexpr const char* kDatabaseAuthority = "database_authority";
inline constexpr const char* kMeshEncryption = "mesh_encryption";
/// The answer to a join has the text of the file SQL_TLS_CA under this name.
inline constexpr const char* kServerAuthority = "server_authority";
/// The setting with the time of the last complete `sf-node backup --to`, in seconds since 1970.
inline constexpr const char* kSavedAt = "saved_at";
/// The setting with the ports that may be public, as PortRanges reads them.
inline constexpr const char* kPublicPorts = "public_ports";
/// The setting with the list that a new namespace copies, as DefaultReach() reads it.
inline constexpr const char* kDefaultReach = "default_reach";
/// The setting that closes that database. It lists, with commas, the word "nodes", the addresses of
/// machines that have joined, and the netblocks that the operator admits.
inline constexpr const char* kDatabaseClients = "database_clients";
/// The setting with SharedSecrets::rotation.
inline constexpr const char* kRotation = "rotation";
/// The setting with notify::Targets.
inline constexpr const char* kNotifications = "notifications";
/// The value of kNotifications or kBackupSchedule after `--off`. An empty one gets a notice.
inline constexpr const char* kDeclined = "off";
/// After a recovery, this setting lists the floating addresses that the cluster does not use,
/// because another host answers for them. It is kAllAddresses until they have been probed.
inline constexpr const char* kHeldAddresses = "held_addresses";
inline constexpr const char* kAllAddresses = "all";

/// The few settings that all nodes share, which kSettings lists. The first node that needs one
/// stores it, and the others read it.
///
/// Thread: HTTP or worker (blocks).
class ClusterStore {
 public:
  explicit ClusterStore(Database& database) : database_(database) {}

  /// Stores `fresh` as the value of `name` if it has none, and returns the stored value.
  Result<std::string> GetOrMake(SettingName name, const std::string& fresh);

  Result<std::string> Get(SettingName name) const;  ///< kNotFound
  Result<std::string> GetOrEmpty(SettingName name) const;
  Result<void> Set(SettingName name, const std::string& value);
  /// kConflict if the value is no longer `from`.
  Result<void> Replace(SettingName name, const std::string& from, const std::string& to);

  /// These two change a setting that is a list with commas. An entry is in it only once.
  Result<void> AddToList(SettingName name, const std::string& entry);
  Result<void> RemoveFromList(SettingName name, const std::string& entry);

  /// The hosts of a database that `sf-node setup` made, in the order in which nodes use them, as in
  /// an SQL_URL. Empty for other databases.
  Result<std::string> DatabaseHosts() const;
  Result<void> AddDatabaseHost(const std::string& ip);  ///< as the last one, unless it is there
  Result<void> RemoveDatabaseHost(const std::string& ip);

 private:
  Database& database_;
};

/// Values by the names of their settings.
using SettingValues = std::map<std::string, std::string, std::less<>>;

/// Also returns the settings that only a newer release knows.
Result<SettingValues> ReadAllSettings(Session& session);
Result<void> DeleteSettingsIf(
    Session& session,
    const std::function<bool(const Setting&, const std::string& value)>& is_dropped);

/// These do nothing if it is not there.
Result<void> RemoveFromList(Session& session, SettingName name, const std::string& entry);
Result<void> RemoveDatabaseHost(Session& session, const std::string& ip);

/// Secrets with which machines join the cluster. Each is valid once, for an hour.
///
/// Thread: HTTP or worker (blocks).
class JoinTokenStore {
 public:
  explicit JoinTokenStore(Database& database) : database_(database) {}

  Result<void> Add(const std::string& secret);
  /// kForbidden, with the reason, unless it is valid. Of several calls only one succeeds.
  Result<void> Use(const std::string& secret, const NodeId& node);
  Result<void> WithdrawUnused();

 private:
  Database& database_;
};

}  // namespace sf::store
