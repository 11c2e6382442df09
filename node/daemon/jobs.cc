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
#include "node/cluster/storage_id.h"
#include "node/control/instances/scheduled_snapshots.h"
#include "node/daemon/certificates.h"
#include "node/daemon/daemon.h"
#include "node/daemon/settings.h"
#include "node/daemon/storage_checks.h"
#include "node/options/late_network.h"
#include "node/protocols/local_api.h"
#include "node/reconcile/disposal.h"
#include "node/reconcile/instances/due_instances.h"
#include "node/reconcile/lost_nodes.h"
#include "node/store/expiry_pause.h"
#include "node/store/reap.h"

namespace sf {
namespace {

constexpr std::chrono::minutes kBooksPeriod{10};

/// Joins the results of steps that must all run, even if one fails. A list is evaluated in order.
Result<void> JoinErrors(std::initializer_list<Result<void>> steps) {
  Result<void> all;
  for (const Result<void>& step : steps) {
    if (step) continue;
    if (all) {
      all = step;
    } else {
      all.error().message += "; " + step.error().message;
    }
  }
  return all;
}

}  // namespace

Result<void> Daemon::DeclareLost() {
  const std::uint64_t term = serving_term_;
  if (term == 0) return {};
  const auto now = std::chrono::steady_clock::now();
  const auto rows = TRY(core_.rows.Fresh(store::Heartbeats::kNeeded));
  const bool lost =
      reconcile::DeclareLost(*core_.store, rows->nodes, *core_.view(),
                             {core_.self, term, core_.config.node_lost_grace,
                              std::chrono::duration_cast<std::chrono::seconds>(now - started_)});
  if (lost) core_.rows.Refresh();
  return {};
}

NodeRecord Daemon::Describe() {
  NodeRecord node = DescribeNode(core_.config, core_.uplink.Read()->nic, *core_.keys.Read(),
                                 files_.shelf.Reclaimable(), core_.accelerator->type(), ram_ratio_);
  overhead_mb_ = node.overhead_mb;
  networks_.meshes.Describe(node);
  node.hardware = guests_.hardware.Describe(ram_ratio_);
  node.public_url = core_.certificates->PublicUrl();
  node.rotation = *rotation_.Read();
  node.replica_has_space =
      CheckReplicaDisk(core_.config.storage_path / "database", kSmallestCopyBytes).has_value();
  return node;
}

Result<void> Daemon::Heartbeat() {
  const NodeRecord node = Describe();
  const auto sent = std::chrono::steady_clock::now();
  auto done = core_.store->nodes.Heartbeat(node);
  if (!done && done.error().code == Code::kNotFound) {
    // Either this node was deleted while it was away, or a restore has lost its row.
    done = core_.store->nodes.Register(node, StorageId(core_.config));
    if (!done && done.error().code == Code::kForbidden) {
      Abort(done.error());
      return done;
    }
    log::IfFailed("recording which files are here", files_.shelf.RecordHeld());
  }
  // A heartbeat needs no new space, so it also succeeds on a full disk.
  core_.database_writable = done && !core_.store->database.WasFullLately() ? 1 : 0;
  core_.loop.Post([this, limit = ToAmounts(node.limit)] { core_.cluster->SetLimit(limit); });
  // An idle node makes only this read. Other nodes announce changes that concern it, but a hint can
  // be lost. The jobs that need the rows log a failure.
  const auto rows = core_.rows.Fresh();
  if (rows) FollowRows(*rows);
  (void)core_.workers.Submit("database pings", [this] { core_.store->database.KeepAlive(); });
  if (!done || !rows) {
    leases_.Reset();
    guests_.power.OnOutage();
    return done;
  }
  networks_.voice.OnHeartbeat(sent, *rows);
  log::IfFailed("postponing stop times", guests_.power.OnHeartbeat(*rows, sent));
  // Leases are not cached, because their renewals are far more frequent than all other changes.
  const bool has_leases =
      std::ranges::any_of((*rows)->instances, [](const auto& row) { return row.second->leased; });
  reconcile::LeaseWatch::Leases leases;
  if (has_leases) leases = TRY(core_.store->instances.Leases());
  for (const NodeId& host :
       reconcile::DeleteExpired(core_.store->instances, *rows, leases_.Expired(leases, sent))) {
    WakeNode(host);
  }
  return {};
}

void Daemon::FollowRows(const store::FreshRows& rows) {
  log::IfFailed("pausing expiry", core_.expiry.Watch(*rows));
  files_job_->Wake();
  FollowKeys(rows->cluster.key_ring);
  FollowDatabaseHosts(core_.config, core_.store->database, rows->cluster.database_hosts);
  const auto trusts = TrustDatabase(core_.config, rows->cluster.database_authority);
  log::IfFailed("using TLS to the database", trusts);
  if (trusts == true) core_.store->database.Reconnect();
  if (rows->cluster.rotation != *rotation_.Read()) secrets_job_.Wake();
  const auto now = core_.expiry.TimeOf(*rows);
  if (!now) return;
  const auto view = core_.view();
  for (const NodeId& node :
       reconcile::DeleteDue(core_.store->instances, rows, *now, *view, core_.self)) {
    WakeNode(node);
  }
}

void Daemon::FollowDatabase() {
  if (!FollowDatabaseMove(core_.config, core_.store->database)) return;
  log::Info("the database has moved to another server: this node starts again");
  core_.loop.Post([this] { Stop(); });
}

Result<void> Daemon::TellLocalCommands() {
  return WriteLocalApi(core_.config.storage_path,
                       {LocalUrl(core_.config), core_.certificates->public_key()});
}

Result<void> Daemon::RefreshCertificates() {
  const auto renewed = RenewNodeCertificate(core_.config, *core_.store);
  (void)core_.certificates->Refresh();
  // This also makes up for a start on a full disk.
  return JoinErrors({renewed, TellLocalCommands()});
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
      log::IfFailed("heartbeat", Heartbeat());
    });
  });
}

// Does not wait for an answer: a lost hint delays that node by one period.
void Daemon::WakeNode(const NodeId& node) {
  if (node != core_.self) return core_.loop.Post([this, node] { core_.cluster->Nudge(node); });
  core_.rows.Refresh();
  files_.repair.LookForRequests();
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

void Daemon::FollowUplink() {
  net::Uplink uplink = DetectUplink(core_.config, *core_.uplink.Read());
  if (uplink == *core_.uplink.Read()) return;
  log::Info("the host's network has changed egress_nic={} dns_server={}", uplink.nic,
            ToString(uplink.dns_servers));
  core_.uplink.Write(std::move(uplink));
  networks_.services.Wake();
  networks_.public_ports.Wake();
}

// Skips the reading if libvirt does not answer, because all instances would count as off.
void Daemon::ReadUsage() {
  const auto instances = guests_.hypervisor.ReadUsage();
  if (!instances) return;
  compute::UsageHistory::Users users;
  for (const auto& [instance, usage] : *instances) users.emplace(instance.value, usage);
  std::set<std::string> nics = {core_.config.node_mesh_nic, core_.uplink.Read()->nic};
  nics.erase("");
  users.emplace(compute::UsageHistory::kHost,
                compute::ReadHostUsage(core_.config.storage_path, nics));
  guests_.usage.Add(std::chrono::system_clock::now(), users);
}

Result<void> Daemon::TendFiles() {
  const auto reap_uploads = [this]() -> Result<void> {
    if (files_.uploads.Idle().empty()) return {};
    const auto now = core_.expiry.TimeOf(*TRY(core_.rows.Known()));
    if (!now) return {};
    return reconcile::ReapUploads(core_.self, core_.store->uploads, files_.uploads, *now);
  };
  const auto put_back = [this]() -> Result<void> {
    if (!TRY(files_.disposal.PutBackBlobs())) return {};
    return files_.shelf.RecordHeld();
  };
  return JoinErrors({files_.disposal.NoteNames(*core_.rows.Last()),
                     files_.disposal.AdoptOlderEntries(), files_.disposal.RecordLostDisks(),
                     reap_uploads(), put_back(), files_.shelf.KeepHeadroom()});
}

Result<void> Daemon::Maintain() {
  core_.accelerator->Choose();
  guests_.power.ForgetOldKills();
  malloc_trim(0);  // Returns memory to the host that was needed only at peak times.
  const auto made_room = files_.shelf.MakeRoom();
  // The other steps run only if the database is that of this cluster.
  const auto rows = TRY(core_.rows.Fresh());
  const auto freed = JoinErrors({made_room, files_.shelf.RemoveEnded(rows)});
  const auto view = core_.view();
  const MemberView* const housekeeper = Housekeeper(*view);
  const auto now = core_.expiry.TimeOf(*rows);
  const auto keep_house = [&]() -> Result<void> {
    if (housekeeper == nullptr || !housekeeper->self) return {};
    const auto reaped = store::Reap(*core_.store, now, core_.config.event_days);
    if (now) return reaped;
    return JoinErrors(
        {reaped, store::ShortenExpiryPause(core_.store->database, kMaintenancePeriod)});
  };
  return JoinErrors({freed, keep_house(),
                     now ? files_.disposal.Age(kMaintenancePeriod, *now) : Result<void>(),
                     BringBooksUpToDate()});
}

Result<void> Daemon::BackUpDaily() {
  if (!IsBackupDue(core_.config, core_.cluster_id)) return {};
  const auto rows = TRY(core_.rows.Fresh());  // The database must be that of this cluster.
  return KeepDailyBackups(core_.config, core_.cluster_id, core_.expiry.TimeOf(*rows));
}

Result<void> Daemon::RequestDueSnapshot() {
  const auto rows = TRY(core_.rows.Fresh());
  if (core_.expiry.TimeOf(*rows))
    return control::RequestDueSnapshot(front_.control, rows, Series::kCounted);
  // Without a recorded pause, the guard decides within minutes whether there is one.
  if (rows->cluster.expiry_pause.empty()) return {};
  return control::RequestDueSnapshot(front_.control, rows, Series::kExtra);
}

// Makes the database and the disk agree on the files of this node.
Result<void> Daemon::BringBooksUpToDate() {
  const auto now = std::chrono::steady_clock::now();
  if (now < books_due_) return {};
  // Files without a row are removed, so the rows must be those of this cluster.
  const auto rows = TRY(core_.rows.Fresh());
  const auto delete_old_files = [&]() -> Result<void> {
    const auto time = core_.expiry.TimeOf(*rows);
    if (!time) return {};
    compute::SweepDomainLogs(core_.cluster_id,
                             [&](const InstanceId& id) { return rows->instances.contains(id); });
    return JoinErrors(
        {files_.disposal.DisposeOfBlobs(rows, *time),
         reconcile::ReapUploads(core_.self, core_.store->uploads, files_.uploads, *time)});
  };
  TRY(JoinErrors({files_.shelf.RecordHeld(), files_.fetcher.ForgetClaims(), delete_old_files()}));
  books_due_ = now + kBooksPeriod;
  return {};
}

}  // namespace sf
