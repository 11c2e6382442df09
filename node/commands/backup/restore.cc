// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/restore.h"

#include <cstdio>
#include <string>

#include "node/base/file.h"
#include "node/base/netblock.h"
#include "node/cluster/backup.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/own_database.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/settings.h"
#include "node/store/features.h"
#include "node/store/store.h"
#include "node/store/tombstones.h"

namespace sf {
namespace {

/// A database that was empty lacks the rows about itself, without which no machine can join. This
/// node's files have their content.
Result<void> RepublishDatabase(const Config& config, store::Store& store) {
  store::ClusterStore& settings = store.cluster;
  if (TRY(settings.DatabaseHosts()).empty() && Exists(DatabaseHostsPath(config.storage_path))) {
    for (const SqlUrl::Host& host : config.sql.hosts) TRY(settings.AddDatabaseHost(host.name));
  }
  if (const auto authority = ReadWhole(DatabaseAuthorityPath(config)))
    TRY(settings.GetOrMake(store::kDatabaseAuthority, *authority));
  if (const auto admitted = ReadWhole(DatabaseClientsPath(config))) {
    std::string clients = "nodes";
    for (const Netblock& client : ParseDatabaseClients(*admitted))
      clients += "," + (client.size() == 1 ? ToString(client.network()) : ToString(client));
    TRY(settings.GetOrMake(store::kDatabaseClients, clients));
  }
  return PublishOwnDatabase(config, store);
}

}  // namespace

Result<void> RestoreDatabase(const Invocation& invocation) {
  const BackupHead head =
      TRY(RestoreBackup(invocation.config, invocation.backup_file, invocation.replace));
  const auto store = OpenStore(invocation.config);
  if (IsOwnDatabase(invocation.config)) TRY(RepublishDatabase(invocation.config, *store));
  const bool has_deadlines = head.schema >= store::kSharingSchema;
  if (has_deadlines) TRY(store::DistrustDeadlines(store->database));
  if (head.schema >= store::kGroupSchema) TRY(store->groups.DistrustMembers());
  const std::string older =
      has_deadlines ? TRY(store->nodes.OlderThan(store::kLostFoundSchema)) : "all";
  if (!older.empty()) {
    fmt::print(stderr,
               "Warning: these nodes had an older release at that time: {}. Such a release deletes "
               "the disks of all newer instances. Upgrade each node before you start it.\n",
               older);
  }
  fmt::print("The cluster {} is as it was at {}; schema version {}. Start its nodes.\n",
             head.cluster_id, head.taken_at, head.schema);
  return {};
}

}  // namespace sf
