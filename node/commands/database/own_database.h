// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/daemon/database_identity.h"
#include "node/daemon/storage_checks.h"
#include "node/options/config.h"
#include "node/store/store.h"
#include "node/types/replicas.h"

// The MariaDB that `sf-node setup` creates for a cluster: the service sf-database, with its own
// port, user and folder. No other MariaDB is touched. The hosts that join next get copies of it, up
// to kDatabaseCopies in all, which are one Galera cluster.
//
// Galera compares the changes that are in each copy, and a host without the majority refuses to
// work. The first host counts more, so of two hosts it can go on alone.
namespace sf {

/// MariaDB reads its options from the first file, and root connects to it by the socket.
inline constexpr const char* kDatabaseSettings = "/etc/shakenfist/database.cnf";
inline constexpr const char* kDatabaseSocket = "/run/sf-database/socket";

/// Ports between the copies. The first is open while the database runs, the last one while it waits
/// to start, and while a whole copy is received.
inline constexpr int kReplicationPort = store::kOwnDatabasePort + 1;
inline constexpr int kMissedChangesPort = store::kOwnDatabasePort + 2;
inline constexpr int kTransferPort = store::kOwnDatabasePort + 3;

/// Whether SQL_URL is the URL of that database, and this host has it or a copy.
bool HasOwnDatabase(const Config& config);

/// Returns the SQL_URL of a new database, with a new password, but creates nothing yet. kConflict
/// if there is one already whose password is no longer known.
Result<SqlUrl> PlanOwnDatabase(const Config& config);

/// Creates the planned database unless it exists, and starts it. One of an earlier release is
/// restarted once, so that it can have copies.
Result<void> StartOwnDatabase(const Config& config);
/// Tells the cluster how to make copies of it. Call when the nodes' schema is there.
Result<void> PublishOwnDatabase(const Config& config, store::Store& store);

/// Makes a copy on this host. An error says why there is none; the node can do without.
Result<void> CopyDatabase(const Config& config, store::Store& store);

/// The certificate of kDatabaseIdentity. It signs those that the copies show to nodes.
Result<std::string> OwnAuthority();

/// Installs kNextDatabaseIdentity, if there is one. Call while the copy does not run.
Result<void> InstallNextIdentity();

/// Returns when this host's copy is ready again.
Result<void> RestartOwnDatabase();

/// Restarts this host's copy with a new history, and returns when it is ready.
Result<void> BeginAlone();

/// Whether this host has the files of a copy whose place another host has taken.
bool HasReplacedCopy(const Config& config);

/// Stops it, and deletes it with all its data.
Result<void> RemoveOwnDatabase(const Config& config);

}  // namespace sf
