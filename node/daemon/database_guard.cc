// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/database_guard.h"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>

#include "net/nftables.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/cluster/database_hosts.h"
#include "node/store/nodes/cluster_store.h"
#include "templates/render.h"

namespace sf {
namespace {

/// A host has at most one such database, so the name has no part of the cluster's id.
constexpr std::string_view kGuardTable = "shakenfist_database";

/// Replaces the table in one step. Empty `rules` remove it.
Result<void> ReplaceGuardTable(const std::string& rules) {
  net::Nftables nftables = TRY(net::Nftables::Open());
  TRY(nftables.Run(
      fmt::format("add table inet {0}\ndelete table inet {0}\n{1}", kGuardTable, rules)));
  return {};
}

Result<void> LoadGuard(const std::set<Netblock>& clients) {
  constexpr int kPortsOfCopies = 3;
  nlohmann::json admitted = nlohmann::json::array();
  for (const Netblock& client : clients) admitted.push_back(ToString(client));
  const Templates templates = TRY(Templates::Load({}));
  return ReplaceGuardTable(TRY(
      templates.Render("database.nft", {{"table", kGuardTable},
                                        {"admitted", admitted},
                                        {"first_port", store::kOwnDatabasePort},
                                        {"last_port", store::kOwnDatabasePort + kPortsOfCopies}})));
}

/// Somebody may have deleted the table, or only its rules.
Result<bool> IsGuardLoaded() {
  net::Nftables nftables = TRY(net::Nftables::Open());
  const auto chain = nftables.Run(fmt::format("list chain inet {} input", kGuardTable));
  return chain && chain->contains("reject");
}

}  // namespace

std::filesystem::path DatabaseClientsPath(const Config& config) {
  return config.storage_path / "database_clients";
}

std::set<Netblock> ParseDatabaseClients(std::string list) {
  std::ranges::replace(list, ',', ' ');
  std::istringstream words(list);
  std::set<Netblock> clients;
  for (std::string word; words >> word;) {
    if (const auto client = Netblock::Parse(!word.contains('/') ? word + "/32" : word))
      clients.insert(*client);
  }
  return clients;
}

std::set<Netblock> AdmittedClients(const store::Picture& rows, const ClusterView& view) {
  std::string list = rows.cluster.database_clients;
  for (const NodeRecord& node : rows.nodes) list += "," + node.ip;
  for (const SqlUrl::Host& host :
       ParseSqlHosts(rows.cluster.database_hosts).value_or(std::vector<SqlUrl::Host>()))
    list += "," + host.name;
  std::set<Netblock> clients = ParseDatabaseClients(std::move(list));
  for (const MemberView& member : view.members) {
    if (member.state < gossip::MemberState::kDead)
      clients.insert(Netblock::Of({member.address.ip}));
  }
  return clients;
}

Result<void> AdmitOnly(const Config& config, const std::set<Netblock>& clients) {
  std::string list;
  for (const Netblock& client : clients) list += ToString(client) + "\n";
  TRY(LoadGuard(clients));
  if (ReadWhole(DatabaseClientsPath(config)) == list) return {};
  return WriteWhole(DatabaseClientsPath(config), list, Readable::kByAll, Durability::kLasting);
}

Result<void> GuardDatabase(const Config& config) {
  if (!Exists(DatabaseClientsPath(config))) return {};
  return LoadGuard(ParseDatabaseClients(TRY(ReadWhole(DatabaseClientsPath(config)))));
}

Result<void> RemoveDatabaseGuard(const Config& config) {
  if (!Exists(DatabaseClientsPath(config))) return {};
  TRY(ReplaceGuardTable(""));
  return RemoveAll(DatabaseClientsPath(config));
}

DatabaseGuard::DatabaseGuard(const Config& config, EventLoop& loop, WorkerPool& workers,
                             const store::CurrentPicture& rows, ReadCluster cluster)
    : config_(config),
      rows_(rows),
      cluster_(std::move(cluster)),
      job_(loop, workers, "database guard", /*period_ticks=*/30, [this] {
        return [this, kept = Keep()] {
          job_.NoteResult(kept);
          const std::string error = kept ? "" : kept.error().message;
          if (error_.Changes(error)) log::Warn("the database is not guarded error={}", error);
        };
      }) {}

// A database that has lost the setting stays closed.
Result<void> DatabaseGuard::Keep() {
  const auto rows = rows_.Last();
  const auto on_disk = ReadWhole(DatabaseClientsPath(config_));
  if (!IsOwnDatabase(config_) || (!on_disk && rows->cluster.database_clients.empty())) return {};
  std::set<Netblock> clients = AdmittedClients(*rows, *cluster_());
  // Remembered rows may be older than the list, so only rows from the database remove a client.
  if (rows_.away() || rows->cluster.id.empty())
    clients.merge(ParseDatabaseClients(on_disk.value_or("")));
  if (clients == loaded_ && on_disk && TRY(IsGuardLoaded())) return {};
  TRY(AdmitOnly(config_, clients));
  loaded_ = std::move(clients);
  return {};
}

}  // namespace sf
