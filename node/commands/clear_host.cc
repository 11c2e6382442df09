// SPDX-License-Identifier: Apache-2.0
#include "node/commands/clear_host.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <string>
#include <thread>

#include "compute/hypervisor.h"
#include "images/integrity.h"
#include "net/docker.h"
#include "net/guest_nics.h"
#include "net/host_guard.h"
#include "net/ipv6_forwarding.h"
#include "net/lan_guard.h"
#include "net/public_ports.h"
#include "net/vxlan_mesh.h"
#include "net/wireguard.h"
#include "node/base/file.h"
#include "node/base/text.h"
#include "node/cluster/cluster_secrets.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/storage_id.h"
#include "node/commands/backup/schedule.h"
#include "node/commands/database/database_copies.h"
#include "node/commands/database/own_database.h"
#include "node/commands/systemd_unit.h"
#include "node/commands/user_settings.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/settings.h"
#include "node/daemon/storage_lock.h"
#include "node/options/config_file.h"
#include "node/reconcile/networks/network_services.h"
#include "node/store/cache/picture_file.h"
#include "node/store/images/blob_copy_store.h"
#include "node/types/error.h"
#include "templates/render.h"

namespace sf {
namespace {

Result<void> CheckEmpty(const Config& config, const std::string& cluster_id) {
  const auto domains = TRY(compute::Hypervisor(config.libvirt_uri, cluster_id).List());
  if (domains.empty()) return {};
  return Fail(
      Code::kConflict,
      "this host still has instances ({}, including {}): delete them first (sf instance delete)",
      domains.size(), domains.begin()->first);
}

/// Stopped first, because sf-services would restore its links.
Result<void> StopServices(net::Docker& docker, std::vector<std::string>& done) {
  for (const std::string& name : TRY(docker.List())) {
    TRY(docker.Remove(name));
    done.push_back("container " + name);
  }
  for (const std::string& name : TRY(docker.RemoveImages())) done.push_back("image " + name);
  return {};
}

Result<void> LeaveMeshes(const Config& config, const std::string& cluster_id,
                         std::vector<std::string>& done) {
  const Templates templates = TRY(Templates::Load(config.template_path));
  net::GuestNics nics(cluster_id, templates);
  const auto present = TRY(nics.Read());
  TRY(nics.Keep({}, present));
  for (const auto& [name, link] : present.taps) done.push_back("NIC " + name);

  net::MeshSettings settings = ToMeshSettings(config, cluster_id);
  settings.nic = "lo";  // Any link will do, because none is created. The meshes' own may be gone.
  const net::VxlanMesh mesh(settings);
  const net::Kernel kernel = TRY(mesh.Read());
  const auto found = net::FindMeshes(mesh.settings(), kernel);
  const auto outcome = TRY(mesh.Keep({}, kernel));
  if (!outcome.errors.empty()) return std::unexpected(outcome.errors.begin()->second);
  TRY(net::PublicPorts(settings, templates).Keep({}, ""));
  TRY(net::Ipv6Forwarding(cluster_id, templates).Clear());
  TRY(mesh.KeepNodeLink({}, kernel));
  TRY(net::HostGuard(settings, templates).Keep({}));
  TRY(net::LanGuard(settings, templates).Keep({}));
  TRY(net::WireGuard(settings).RemoveLink());
  for (const auto& [vni, network] : found) {
    done.push_back(fmt::format("mesh {} of network {}", vni, network));
  }
  return {};
}

/// The files in STORAGE_PATH that belong to a cluster.
constexpr const char* kMemories[] = {"secrets.json",   "local_api.json",
                                     "picture.json",   "role.json",
                                     "peers",          "certificates",
                                     "node_name",      "database_hosts",
                                     "moved_database", "database_authority.pem",
                                     "wireguard.key",  "wireguard.conf",
                                     "api.sock",       "database_password",
                                     "reviving",       "node_ip",
                                     kStorageIdFile,   kRefusalFile};

Result<void> AskForName(const Config& config) {
  fmt::print(
      "This machine has the only replica of the cluster's database, which all its nodes use.\n"
      "To delete it, type the name of the cluster ({}): ",
      config.zone);
  std::fflush(stdout);
  std::string typed;
  std::getline(std::cin, typed);
  if (Trimmed(typed) == config.zone) return {};
  return Fail(Code::kConflict, "the cluster name does not match; nothing was changed");
}

bool IsAboutLastCopy(const Result<void>& done) { return !done && done.error().field == "force"; }

bool IsOnlyNode(const store::Store& store, const NodeId& self) {
  const auto nodes = store.nodes.List();
  return nodes && nodes->size() == 1 && nodes->front().name == self;
}

/// The database has no record of damaged replicas, so this looks at the files.
Result<void> CheckNothingToSalvage(const Config& config, const store::Store& store) {
  for (const auto& file : images::DamagedFiles(config.storage_path)) {
    for (const StoredBlob& stored :
         TRY(store.blobs.List({.sha256 = file.stem().string(), .with_users = true}))) {
      if (!stored.blob.is_missing || stored.references == 0) continue;
      return InField("force",
                     Fail(Code::kConflict,
                          "{} is damaged, and no node has a good replica. Repair or salvage it as "
                          "docs/backups.md shows; or accept the loss with --force",
                          file.string()));
    }
  }
  return {};
}

/// Passes if the database is away. The node's row then stays, and `sf node delete` checks later.
Result<void> CheckFilesAreElsewhere(const Config& config) {
  const auto opened = OpenStore(config);
  const NodeId self(config.node_name);
  auto checked =
      opened->database.OnOneConnection<void>([&](store::Session& session) -> Result<void> {
        TRY(store::CheckHasNoLastCopy(session, self));
        return store::AskToVerifyFilesOf(session, self, store::kVerificationLasts);
      });
  if (checked) checked = CheckNothingToSalvage(config, *opened);
  return IsAboutLastCopy(checked) && !IsOnlyNode(*opened, self) ? checked : Result<void>();
}

/// The stop of this daemon has woken the other nodes. DeleteRecord() judges the outcome.
void AwaitVerifiedReplicas(const Config& config) {
  constexpr int kMaxSeconds = 3600;
  const auto opened = OpenStore(config);
  for (int second = 0; second < kMaxSeconds; ++second) {
    const auto files = opened->blob_copies.StrandedOn(NodeId(config.node_name));
    if (!files || std::ranges::none_of(*files, &StrandedFile::is_verifying)) return;
    if (second == 0) fmt::print(stderr, "Waiting for other nodes to verify their replicas.\n");
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

/// Otherwise, the other nodes would show it as missing for ever. It fails only for a last copy, as
/// when another node has left since the first check.
Result<void> DeleteRecord(const Config& config, bool force) {
  const auto opened = OpenStore(config);
  const NodeId self(config.node_name);
  auto deleted = opened->nodes.Retire(self, config.node_lost_grace);
  if (IsAboutLastCopy(deleted)) {
    if (!force && !IsOnlyNode(*opened, self))
      return Fail(Code::kConflict, "{}. To start the daemon again: sudo systemctl start sf-node",
                  deleted.error().message);
    deleted = opened->nodes.Delete(self);
  }
  if (deleted || deleted.error().code == Code::kNotFound) return {};
  fmt::print("on another node, run sf node delete {}: {}\n", config.node_name,
             deleted.error().message);
  return {};
}

Result<std::string> FindReplicaShortage(const Config& config) {
  const auto opened = OpenStore(config);
  const std::size_t replicas = CountDatabaseHosts(TRY(opened->cluster.DatabaseHosts()));
  return DescribeReplicaShortage(replicas, TRY(opened->nodes.List()).size());
}

}  // namespace

Result<void> CheckNoInstances(const Config& config) {
  const auto secrets = RecallSecrets(config);
  if (secrets) return CheckEmpty(config, secrets->cluster_id);
  if (secrets.error().code == Code::kNotFound) return {};
  return std::unexpected(secrets.error());
}

bool WasDeleted(const Config& config) {
  if (!CheckWasNotRefused(config)) return true;
  if (config.sql.hosts.empty()) return false;
  const auto checked = OpenStore(config)->nodes.CheckNotDeleted(StorageId(config));
  return !checked && checked.error().code == Code::kForbidden;
}

namespace {

/// Removes what a daemon has created on this host outside STORAGE_PATH and leaves there when it
/// stops: its ends of the meshes, the NICs of guests, rules, the container that serves networks and
/// its image. Returns descriptions of what it removed. Idempotent.
///
/// kConflict if the daemon runs, or if an instance of its cluster is here. STORAGE_PATH tells which
/// cluster that is. If WasDeleted(), the daemon may join again afterwards.
Result<std::vector<std::string>> ClearHost(const Config& config) {
  std::vector<std::string> done;
  const auto secrets = RecallSecrets(config);
  // This host was never a node.
  if (!secrets && secrets.error().code == Code::kNotFound) return done;
  if (!secrets) return std::unexpected(secrets.error());
  const StorageLock lock = TRY(StorageLock::Take(config.storage_path));
  TRY(CheckEmpty(config, secrets->cluster_id));
  const auto settings = ToServicesSettings(config, *secrets);
  // Without Docker, there are no containers to stop.
  if (std::filesystem::exists(settings.docker_socket)) {
    net::Docker docker(settings.docker_socket, secrets->cluster_id);
    TRY(StopServices(docker, done));
  }
  TRY(RemoveAll(settings.folder));
  TRY(reconcile::ClearEgress(settings, {config.node_egress_nic, config.dns_servers},
                             store::RecallPicture(config.storage_path)));
  TRY(LeaveMeshes(config, secrets->cluster_id, done));
  // A machine that is cleared first and deleted afterwards must keep its id.
  if (WasDeleted(config)) TRY(RenewStorageId(config));
  return done;
}

/// Undoes `setup` and `join`, so that either can be run again. kConflict while instances are here,
/// or if this host has the database of the cluster and its name is not typed. Without `force`, also
/// if the cluster would lose the last copy of a file.
Result<void> LeaveCluster(const Invocation& invocation, bool force) {
  const Config& config = invocation.config;
  TRY(CheckCanChangeServices());
  TRY(CheckNoInstances(config));
  const bool has_database = HasOwnDatabase(config);
  const bool has_last = has_database && HasOnlyCopy(config);
  if (has_last) TRY(AskForName(config));
  const bool cluster_stays = !has_last && !config.sql.hosts.empty();
  if (cluster_stays && !force) TRY(CheckFilesAreElsewhere(config));

  TRY(ChangeUnit("sf-node", UnitAction::kStop));
  if (cluster_stays && !force) AwaitVerifiedReplicas(config);
  TRY(ChangeUnit("sf-ports", UnitAction::kStop));
  for (const std::string& done : TRY(ClearHost(config))) fmt::print("removed: {}\n", done);
  // Before the copy here stops, because only then can the others be told.
  if (cluster_stays) TRY(DeleteRecord(config, force));
  TRY(StopBackupTimer());
  if (cluster_stays) WarnOfOrphanedSchedule(config);
  const std::string shortage = cluster_stays ? FindReplicaShortage(config).value_or("") : "";
  if (has_database || HasReplacedCopy(config)) TRY(RemoveOwnDatabase(config));
  TRY(RemoveDatabaseGuard(config));
  RemoveUserSettings(config);
  for (const char* name : kMemories) {
    std::error_code ignored;
    std::filesystem::remove_all(config.storage_path / name, ignored);
  }
  TRY(WriteOptions(invocation.config_file, {{"SQL_URL", ""},
                                            {"NODE_NAME", ""},
                                            {"API_TLS_CERT", ""},
                                            {"API_TLS_KEY", ""},
                                            {"API_TLS_CA", ""}}));
  fmt::print(
      "This machine is no longer in a cluster. Images, uploads, kept disks and backups are still "
      "in {}.\n",
      config.storage_path.string());
  if (cluster_stays)
    fmt::print(
        "To revoke its access, run this on a node: sudo sf-node rotate-secrets --authority\n");
  if (!shortage.empty()) fmt::print("Now {}. {}\n", shortage, kHowToAddReplica);
  return {};
}

struct ClearFlags {
  bool all = false;
  bool force = false;
};

Result<void> Clear(const Invocation& invocation, const ClearFlags& flags) {
  if (flags.all) return LeaveCluster(invocation, flags.force);
  const Config& config = invocation.config;
  for (const std::string& done : TRY(ClearHost(config))) fmt::print("removed: {}\n", done);
  fmt::print("Nothing of node {} is left on this host, except {}.\n", config.node_name,
             config.storage_path.string());
  return {};
}

}  // namespace

Command ClearHostCommand() {
  const auto flags = std::make_shared<ClearFlags>();
  return {.name = "clear-host",
          .description =
              "Remove the node's links, firewall rules and container from this host. Delete its "
              "instances and stop the node first. STORAGE_PATH is kept.",
          .parameters = {{"--all", &flags->all,
                          "also stop the node, and undo setup and join: delete secrets, "
                          "certificates, and the database that setup created"},
                         {"--force",
                          &flags->force,
                          "with --all: leave even if this node has the last replica of a file",
                          {.needs = "--all"}}},
          .needs = Needs::kOptions,
          .run = [flags](const Invocation& invocation) { return Clear(invocation, *flags); }};
}

}  // namespace sf
