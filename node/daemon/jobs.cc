// SPDX-License-Identifier: Apache-2.0
// The daemon runs these periodic jobs on its workers.
#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "compute/domain_logs.h"
#include "compute/host_usage.h"
#include "node/base/log.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/own_backups.h"
#include "node/daemon/certificates.h"
#include "node/daemon/daemon.h"
#include "node/daemon/settings.h"
#include "node/protocols/local_api.h"
#include "node/reconcile/disposal.h"
#include "node/reconcile/instances/due_instances.h"
#include "node/reconcile/lost_nodes.h"
#include "node/store/reap.h"

namespace sf {
namespace {

constexpr int kMaintenancesPerBooks = 10;

}  // namespace

void Daemon::DeclareLost(std::uint64_t term) {
  const auto now = std::chrono::steady_clock::now();
  const auto rows = core_.rows.Fresh(store::Heartbeats::kNeeded);
  if (!rows) return;  // The heartbeat logs that failure.
  const bool lost =
      reconcile::DeclareLost(*core_.store, (*rows)->nodes, *core_.view(),
                             {core_.self, term, core_.config.node_lost_grace,
                              std::chrono::duration_cast<std::chrono::seconds>(now - started_)});
  if (lost) core_.rows.Refresh();
}

NodeRecord Daemon::Describe() {
  NodeRecord node = DescribeNode(core_.config, *core_.keys.Read(), files_.shelf.Reclaimable(),
                                 core_.accelerator->type(), ram_ratio_);
  overhead_mb_ = node.overhead_mb;
  networks_.meshes.Describe(node);
  node.hardware = guests_.hardware.Describe(ram_ratio_);
  node.public_url = core_.certificates->PublicUrl();
  node.rotation = *rotation_.Read();
  return node;
}

void Daemon::Heartbeat() {
  const NodeRecord node = Describe();
  const auto sent = std::chrono::steady_clock::now();
  auto done = core_.store->nodes.Heartbeat(node);
  if (!done && done.error().code == Code::kNotFound) {
    log::Warn("this node was deleted while it was away, and joins as a new one");
    done = core_.store->nodes.Register(node);
    log::IfFailed("recording which files are here", files_.shelf.RecordHeld());
  }
  core_.database_writable = done ? 1 : 0;
  if (!done) log::Warn("no heartbeat error={}", done.error().message);
  core_.loop.Post([this, limit = ToAmounts(node.limit)] { core_.cluster->SetLimit(limit); });
  // An idle node makes only this read. Other nodes announce changes that concern it, but a hint can
  // be lost. The jobs that need the rows log a failure.
  const auto rows = core_.rows.Fresh();
  if (rows) FollowRows(*rows);
  (void)core_.workers.Submit("database pings", [this] { core_.store->database.KeepAlive(); });
  if (!done || !rows) return leases_.Reset();
  networks_.voice.OnHeartbeat(sent, *rows);
  for (const NodeId& host : reconcile::DeleteExpired(core_.store->instances, *rows,
                                                     leases_.Expired((*rows)->leases, sent))) {
    WakeNode(host);
  }
}

void Daemon::FollowRows(const store::FreshRows& rows) {
  (void)core_.workers.Submit("maintenance", [this] { TendFiles(); });
  FollowKeys(rows->cluster.key_ring);
  FollowDatabaseHosts(core_.config, core_.store->database, rows->cluster.database_hosts);
  const auto trusts = TrustDatabase(core_.config, rows->cluster.database_authority);
  log::IfFailed("using TLS to the database", trusts);
  if (trusts == true) core_.store->database.Reconnect();
  if (rows->cluster.rotation != *rotation_.Read()) secrets_job_.Wake();
  const auto view = core_.view();
  for (const NodeId& node : reconcile::DeleteDue(core_.store->instances, rows, *view, core_.self)) {
    WakeNode(node);
  }
}

void Daemon::FollowDatabase() {
  const bool moved = FollowDatabaseMove(core_.config, core_.store->database);
  if (moved) log::Info("the database has moved to another server: this node starts again");
  core_.loop.Post([this, moved] {
    following_ = false;
    if (moved) Stop();
  });
}

Result<void> Daemon::TellLocalCommands() {
  return WriteLocalApi(
      core_.config.storage_path,
      {LocalUrl(core_.config), front_.api.context.local_token, core_.certificates->public_key()});
}

void Daemon::RefreshCertificates() {
  if (const auto renewed = RenewNodeCertificate(core_.config, *core_.store); !renewed) {
    log::Warn("the certificate is not renewed error={}", renewed.error().message);
  }
  if (!core_.certificates->Refresh()) return;
  if (const auto told = TellLocalCommands(); !told) {
    log::Warn("commands on this host do not know the API any more error={}", told.error().message);
  }
}

// A rotation continues when each node has reported in a heartbeat that it uses the new ring.
void Daemon::FollowKeys(const std::string& key_ring) {
  const auto stored = core_.config.gossip_key_file.empty()
                          ? ParseKeyRing(key_ring)
                          : ReadKeyFile(core_.config.gossip_key_file);
  if (!stored) return log::Warn("the key ring cannot be read error={}", stored.error().message);
  if (*stored == *core_.keys.Read()) return;
  core_.loop.Post([this, keys = *stored] {
    core_.cluster->SetKeys(keys);
    log::Info("key ring changed keys={}", keys.size());
    (void)core_.workers.Submit("heartbeat", [this, keys] {
      core_.keys.Write(keys);
      RememberSecrets(core_.config, {core_.cluster_id, token_secret_, keys});
      Heartbeat();
    });
  });
}

// Does not wait for an answer: a lost hint delays that node by one period.
void Daemon::WakeNode(const NodeId& node) {
  if (node == core_.self) return core_.rows.Refresh();
  core_.loop.Post([this, node] { core_.cluster->Nudge(node); });
}

// Announces the findings of a pass to the other nodes.
void Daemon::Report(const reconcile::Desired& desired, const reconcile::Actual& actual) {
  Capacity used;
  std::map<InstanceId, std::int64_t> members;
  for (const Instance& instance : desired.instances) {
    used += RoomOf(instance, overhead_mb_);
    if (!instance.member.group.empty()) members[instance.uuid] = instance.version;
  }
  if (std::exchange(members_, members) != members) WakeNode(core_.view()->role.holder);
  core_.cluster->SetInstances(desired.instances.size(), ToAmounts(used));
  std::set<std::uint32_t> images;
  for (const std::string& name : actual.cached) {
    if (images.size() < gossip::kMaxImages) images.insert(gossip::ImageMark(name));
  }
  core_.cluster->SetImages(std::move(images));
  guests_.agents.Follow(reconcile::AgentGuests(desired, actual, guests_.host.instances_folder));
}

// Skips the reading if libvirt does not answer, because all instances would count as off.
void Daemon::ReadUsage() {
  const auto instances = guests_.hypervisor.ReadUsage();
  if (!instances) return;
  compute::UsageHistory::Users users;
  for (const auto& [instance, usage] : *instances) users.emplace(instance.value, usage);
  std::set<std::string> nics = {core_.config.node_mesh_nic, core_.config.node_egress_nic};
  nics.erase("");
  users.emplace(compute::UsageHistory::kHost,
                compute::ReadHostUsage(core_.config.storage_path, nics));
  guests_.usage.Add(std::chrono::system_clock::now(), users);
}

void Daemon::TendFiles() {
  log::IfFailed("noting names", files_.disposal.NoteNames(*core_.rows.Last()));
  log::IfFailed("recording lost disks", files_.disposal.RecordLostDisks());
  if (!files_.uploads.Idle().empty()) {
    log::IfFailed("reaping uploads",
                  reconcile::ReapUploads(core_.self, core_.store->uploads, files_.uploads));
  }
  const auto returned = files_.disposal.PutBackBlobs();
  log::IfFailed("putting blobs back", returned);
  if (returned && *returned)
    log::IfFailed("recording which files are here", files_.shelf.RecordHeld());
}

void Daemon::Maintain() {
  core_.accelerator->Choose();
  guests_.builder.ForgetOldKills();
  log::IfFailed("making room", files_.shelf.MakeRoom());
  const auto view = core_.view();
  const MemberView* const housekeeper = Housekeeper(*view);
  // These steps run only if the database is that of this cluster.
  if (core_.rows.Fresh()) {
    if (housekeeper != nullptr && housekeeper->self)
      store::Reap(*core_.store, core_.config.event_days);
    log::IfFailed("the daily backup", KeepDailyBackups(core_.config, core_.cluster_id));
    log::IfFailed("counting the time in lost-found", files_.disposal.Age(kMaintenancePeriod));
  }
  if (maintained_++ % kMaintenancesPerBooks == 0) BringBooksUpToDate();
  malloc_trim(0);  // Returns memory to the host that was needed only at peak times.
}

// Makes the database and the disk agree on the files of this node.
void Daemon::BringBooksUpToDate() {
  // Files without a row are removed, so the rows must be those of this cluster.
  const auto rows = core_.rows.Fresh();
  if (!rows) return log::IfFailed("maintenance", rows);
  log::IfFailed("recording which files are here", files_.shelf.RecordHeld());
  log::IfFailed("giving back claims on sources", files_.fetcher.ForgetClaims());
  log::IfFailed("reaping stored blobs", files_.disposal.DisposeOfBlobs(*rows));
  compute::SweepDomainLogs(core_.cluster_id,
                           [&](const InstanceId& id) { return (*rows)->instances.contains(id); });
  log::IfFailed("reaping uploads",
                reconcile::ReapUploads(core_.self, core_.store->uploads, files_.uploads));
}

}  // namespace sf
