// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "node/options/config.h"
#include "node/store/sql/database.h"

// The database that `sf-node setup` made may be on more hosts than SQL_URL names, which was written
// before they joined. ClusterStore has the list. Each node keeps a copy on its disk, to find the
// database when it starts.
namespace sf {

/// Whether `sf-node setup` made the database.
bool IsOwnDatabase(const Config& config);

/// The copy. Everybody may read it.
std::filesystem::path DatabaseHostsPath(const std::filesystem::path& storage);

/// Replaces SQL_URL by that to which the database has moved since, and its hosts by those in the
/// copy.
void RecallDatabaseHosts(Config& config);
/// Notes the new SQL_URL if the database has moved, and returns whether it has. The daemon cannot
/// write node.conf.
bool FollowDatabaseMove(const Config& config, store::Database& database);
/// Takes over the list of the ClusterStore, for this process and in the copy.
void FollowDatabaseHosts(const Config& config, store::Database& database, const std::string& list);

/// The certificate by which this node verifies that database. Without this file it uses no TLS.
std::filesystem::path DatabaseAuthorityPath(const Config& config);
/// Writes that file, unless `authority` is empty. Returns whether the file has changed.
Result<bool> TrustDatabase(const Config& config, const std::string& authority);

/// The file with the password of that database after a rotation. The daemon cannot write node.conf.
std::filesystem::path DatabasePasswordPath(const Config& config);
/// The password in that file, or else the one in SQL_URL.
std::string DatabasePassword(const Config& config);

/// Whether this host has that database, or a copy of it.
bool HasDatabase(const Config& config);

/// The number of hosts in the list of the ClusterStore.
std::size_t CountDatabaseHosts(const std::string& list);

store::DatabaseOptions ToDatabaseOptions(const Config& config);

}  // namespace sf
