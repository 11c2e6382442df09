// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/restore.h"

#include <cstdio>
#include <filesystem>
#include <string>

#include "node/base/file.h"
#include "node/base/netblock.h"
#include "node/cluster/cluster_secrets.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/backup/revoked_access.h"
#include "node/commands/database/own_database.h"
#include "node/commands/notify.h"
#include "node/daemon/certificates.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/settings.h"
#include "node/store/schema.h"
#include "node/store/store.h"
#include "node/store/tombstones.h"

namespace sf {
namespace {

constexpr int kFirstSchemaWithDeadlines = 20;
constexpr int kFirstSchemaWithGroups = 21;
constexpr int kFirstSchemaWithRestarts = 71;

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

/// Only the database has the authority's key. This file keeps it through an interrupted restore.
std::filesystem::path KeptAuthorityPath(const Config& config) {
  return config.storage_path / "certificates/restoring.pem";
}

/// `authority` is a key, followed by its certificate.
bool IsPresentAuthority(const Config& config, const Result<std::string>& authority) {
  const auto trusted = ReadWhole(AuthorityPath(config.storage_path));
  if (!authority || !trusted) return false;
  const std::size_t at = authority->find("-----BEGIN CERTIFICATE");
  return at != std::string::npos && trusted->contains(authority->substr(at));
}

Result<void> SetAuthorityAside(const Config& config) {
  if (!Exists(AuthorityPath(config.storage_path))) return {};
  const auto authority = OpenStore(config)->cluster.Get("authority");
  if (!IsPresentAuthority(config, authority)) return {};
  return WriteWhole(KeptAuthorityPath(config), *authority, Readable::kByOwner,
                    Durability::kLasting);
}

Result<void> PutAuthorityBack(const Config& config, store::Store& store, const BackupHead& head) {
  const auto known = RecallSecrets(config);
  if (!Exists(AuthorityPath(config.storage_path)) || !known || known->cluster_id != head.cluster_id)
    return {};
  const auto kept = ReadWhole(KeptAuthorityPath(config));
  if (IsPresentAuthority(config, kept)) TRY(store.cluster.Set("authority", *kept));
  if (!IsPresentAuthority(config, store.cluster.Get("authority"))) {
    fmt::print(stderr,
               "Warning: the backup restored an earlier certificate authority. Once the nodes are "
               "up, run: sudo sf-node rotate-secrets --authority\n");
  }
  return RemoveAll(KeptAuthorityPath(config));
}

/// This reads whole instances, which needs the columns of this release.
Result<void> AbandonRestarts(store::Store& store) {
  if (TRY(store.database.Query("SELECT 1 FROM reservations LIMIT 1")).empty()) return {};
  TRY(store::Migrate(store.database));
  return store.restarts.AbandonAll();
}

struct RestoreFlags {
  std::string file;
  bool replace = false;
};

Result<void> RestoreDatabase(const Config& config, const RestoreFlags& flags) {
  TRY(SetAuthorityAside(config));
  const BackupHead head = TRY(RestoreWithoutRevokedAccess(config, flags.file, flags.replace));
  const auto store = OpenStore(config);
  TRY(PutAuthorityBack(config, *store, head));
  if (IsOwnDatabase(config)) TRY(RepublishDatabase(config, *store));
  if (head.schema >= kFirstSchemaWithDeadlines) TRY(store::DistrustDeadlines(store->database));
  if (head.schema >= kFirstSchemaWithGroups) TRY(store->groups.DistrustMembers());
  if (head.schema >= kFirstSchemaWithRestarts) TRY(AbandonRestarts(*store));
  TRY(WarnOfNotificationsInDrill(*store));
  fmt::print("Restored cluster {} as of {} (schema version {}). Start its nodes.\n",
             head.cluster_id, head.taken_at, head.schema);
  return {};
}

}  // namespace

Command RestoreCommand() {
  const auto flags = std::make_shared<RestoreFlags>();
  return {
      .name = "restore",
      .description = "Restore a backup into an empty database. Stop all nodes first.",
      .parameters = {{"FILE", &flags->file, "the backup; - is standard input", {.required = true}},
                     {"--replace", &flags->replace, "drop all tables of the database first"}},
      .run = [flags](const Invocation& invocation) {
        return RestoreDatabase(invocation.config, *flags);
      }};
}

}  // namespace sf
