// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/daemon.h"

#include <systemd/sd-daemon.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <set>
#include <thread>
#include <utility>

#include "compute/domain_xml.h"
#include "compute/process_usage.h"
#include "net/guest_nics.h"
#include "net/nat_rules.h"
#include "net/services_folder.h"
#include "net/services_spec.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/release.h"
#include "node/base/test_point.h"
#include "node/base/uuid.h"
#include "node/cluster/cluster_metrics.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/storage_id.h"
#include "node/daemon/certificates.h"
#include "node/daemon/host_metrics.h"
#include "node/daemon/settings.h"
#include "node/daemon/storage_checks.h"
#include "node/http/local_server.h"
#include "node/options/config.h"
#include "node/options/host_facts.h"
#include "node/options/late_network.h"
#include "node/protocols/local_api.h"
#include "node/store/cache/urgent_change.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

Result<Ground> PrepareGround(Config config) {
  auto certificates = TRY(Certificates::Read(config));
  Templates templates = TRY(Templates::Load(config.template_path));
  TRY(compute::CheckDomainTemplate(templates, config.guest_architecture));
  TRY(net::CheckDnsmasqTemplate(templates));
  TRY(net::CheckNatTemplates(templates));
  TRY(images::ReadShortNames(templates, config.guest_architecture));
  TRY(net::CheckNicTemplate(templates));
  TRY(CheckWasNotRefused(config));
  TRY(AwaitStorage(config));
  TRY(MakeFolders(config.storage_path));
  StorageLock lock = TRY(StorageLock::Take(config.storage_path));
  log::IfFailed("saving the id of the storage", KeepStorageId(config));
  TRY(KeepNodeName(config));
  log::IfFailed("saving the node's address", RememberAddress(config));
  auto accelerator = TRY(ChooseAccelerator(config));
  auto store = OpenStore(config);
  const FirstSecrets first = TRY(AwaitSecrets(config, *store));
  if (!first.remembered) {
    if (TRY(AdoptCertificate(config, *store))) certificates = TRY(Certificates::Read(config));
    const auto renewed = EnsureNodeCertificate(config, *store);
    if (!renewed) log::Warn("the certificate is not renewed error={}", renewed.error().message);
    (void)certificates->Refresh();
  }
  return Ground{config,
                std::move(lock),
                std::move(templates),
                std::move(certificates),
                std::move(accelerator),
                std::move(store),
                first};
}

/// Returns null if the socket cannot be made, as on some file systems. The node works without it.
/// The lock on STORAGE_PATH ensures that the socket of a running daemon is never replaced.
std::unique_ptr<http::LocalServer> ServeLocally(const Config& config, api::Api& api) {
  auto server = http::LocalServer::Start(
      {.socket = LocalSocketPath(config.storage_path),
       .max_body = config.max_body,
       .streams_body = std::bind_front(&api::Router::StreamsBody, &api.router),
       .patience = config.api_timeout},
      std::bind_front(&api::Api::Handle, &api));
  if (server) return *std::move(server);
  log::Warn("sf --local will not work error={}", server.error().message);
  return nullptr;
}

}  // namespace

// Steps that can fail on this host come before the node is announced to others.
Result<std::unique_ptr<Daemon>> Daemon::Build(const Config& config) {
  Ground ground = TRY(PrepareGround(config));
  auto daemon = std::unique_ptr<Daemon>(new Daemon(std::move(ground)));
  if (const auto& refusal = daemon->core_.first.refusal)
    return std::unexpected(daemon->EndWith(*refusal));
  daemon->AddMetrics();
  TRY(daemon->front_.server.Listen());
  TRY(daemon->RecoverFiles());
  if (daemon->registered_) TRY(daemon->AwaitRegistration());
  TRY(daemon->JoinCluster());
  return daemon;
}

Result<void> Daemon::RecoverFiles() {
  TRY(files_.cache.Recover());
  TRY(files_.blobs.Recover());
  return files_.uploads.Recover();
}

void Daemon::AddMetrics() {
  core_.certificates->AddMetrics(core_.metrics);
  http::AddMetrics(core_.metrics, front_.server.figures(), front_.tunnels);
  core_.store->database.AddMetrics(core_.metrics);
  core_.rows.AddMetrics(core_.metrics);
  core_.metrics.Gauge("shakenfist_database_writable",
                      "Whether the last heartbeat was written, and no change met a full disk.",
                      core_.database_writable);
  core_.metrics.Gauge("shakenfist_rotation_unfinished",
                      "Whether this node accepts old secrets, or knows that another one does.",
                      [this] { return IsRotationUnfinished(); });
  front_.monitor.AddMetrics(core_.metrics);
  AddHostMetrics(core_.metrics, core_.config, core_.cluster_id, *core_.accelerator);
}

Result<void> Daemon::Register() {
  ram_ratio_ = TRY(RamRatio(core_.config, *core_.store));
  TRY(core_.expiry.Begin());
  TRY(core_.store->nodes.Register(Describe(), StorageId(core_.config)));
  return EnsureFloatingNetwork(core_.config, *core_.store);
}

// The rows name the other nodes, and a new node has no other way to learn of them.
Result<void> Daemon::AwaitRegistration() {
  for (;;) {
    auto done = Register();
    if (done) {
      core_.rows.Tick();
      const auto rows = core_.rows.Fresh();
      if (!rows) done = std::unexpected(rows.error());
      // This comes before any report on the instances: see GroupStore::DistrustMembers().
      if (rows) log::IfFailed("noting names", files_.disposal.NoteNames(**rows));
    }
    if (done || done.error().code != Code::kUnavailable) return done;
    if (core_.store->database.WasFullLately()) {
      registered_ = false;  // The node has to start, so that its status can name the disk.
      return {};
    }
    log::Warn("waiting for the database error={}", done.error().message);
    std::this_thread::sleep_for(1s);
  }
}

// Completes a start without the database when it answers.
Result<void> Daemon::RegisterLate() {
  if (registered_) return {};
  const auto found = FetchSecrets(core_.config, *core_.store);
  auto done = found ? Register() : Result<void>(std::unexpected(found.error()));
  if (!done && done.error().code == Code::kUnavailable) return done;
  if (!done) Abort(done.error());
  if (done) log::Info("the database answers, and knows this node again");
  core_.loop.Post([this] { registered_ = true; });
  return {};
}

void Daemon::Abort(const Error& error) {
  core_.loop.Post([this, error] {
    fatal_ = error;
    core_.loop.Stop();
  });
}

// Other instances may have the addresses of these guests by now.
Error Daemon::EndWith(Error error) {
  if (error.code != Code::kForbidden) return error;
  const auto removed = guests_.reconciler.RemoveStrays();
  if (removed) {
    // A replica here removes itself once this list lacks it.
    FollowDatabaseHosts(core_.config, core_.store->database,
                        core_.rows.Last()->cluster.database_hosts);
    log::IfFailed("saving the refusal", RememberRefusal(core_.config, error.message));
    return error;
  }
  // With this code, systemd starts the daemon for another attempt.
  return {Code::kUnavailable,
          fmt::format("cannot stop the guests: {}; {}", removed.error().message, error.message)};
}

// Joins the cluster through the operator's seeds, and through the nodes that the database knows or
// knew. The most likely ones come first.
Result<void> Daemon::JoinCluster() {
  const auto address = [this](const std::string& ip, int port) -> gossip::Address {
    // The address was checked when it was read.
    return {IpAddress::Parse(ip).value_or(IpAddress()).value,
            static_cast<std::uint16_t>(port == 0 ? core_.config.gossip_port : port)};
  };
  ClusterSettings settings;
  settings.self = core_.self;
  settings.address = address(core_.config.node_ip, core_.config.gossip_port);
  settings.keys = *core_.keys.Read();
  settings.memory = core_.config.storage_path;
  settings.identity = {.version = ThisRelease(),
                       .api_port = static_cast<std::uint16_t>(core_.config.api_port),
                       .mesh_ip = settings.address.ip,
                       .zone = core_.config.zone,
                       .api_tls = core_.certificates->server() != nullptr};
  for (const auto& seed : core_.config.gossip_seeds) {
    settings.seeds.push_back(address(seed.ip, seed.port));
  }
  const auto rows = core_.rows.Read().picture;
  for (const NodeRecord& node : rows->nodes) {
    settings.seeds.push_back(address(node.ip, node.gossip_port));
    if (node.name == core_.self) settings.limit = ToAmounts(node.limit);
  }
  core_.cluster =
      TRY(Cluster::Join(core_.loop, core_.workers, *core_.store, core_.rows, std::move(settings),
                        {.on_nudged =
                             [this] {
                               core_.rows.Refresh();
                               files_.repair.LookForRequests();
                               files_.copies.OnNudge();
                             },
                         .on_peers_changed =
                             [this] {
                               // The network node shields a new node from the guests.
                               if (core_.view()->role.holder == core_.self) core_.rows.Refresh();
                               networks_.meshes.WakeForPeers();
                               networks_.services.Wake();
                               networks_.database.Wake();
                               files_.copies.Wake();
                             },
                         .on_role_changed = [this] { TellServices(); },
                         .on_name_taken =
                             [this](const std::string& what) {
                               fatal_ = Error{Code::kConflict, what};
                               core_.loop.Stop();
                             }}));
  AddClusterMetrics(core_.metrics, core_.self, *core_.cluster);
  return {};
}

// Jobs on the workers use all other members.
Daemon::~Daemon() {
  core_.workers.Stop();
  core_.cluster.reset();
}

Result<void> Daemon::Run() {
  log::IfFailed("writing the API's address for local commands", TellLocalCommands());
  core_.store->database.KeepAlive();  // The first requests need the distance.
  core_.certificates->Report(/*fresh=*/true);
  front_.monitor.TakeSample();
  Schedule();  // A signal may follow the first answer.
  // Until now, a signal has simply ended the process, which is no crash.
  log::IfFailed("noting the start", core_.unclean_starts.NoteStart());
  auto local_server = ServeLocally(core_.config, front_.api);
  front_.server.Start();
  TestPoint("daemon", "serve");
  log::Info("ready node={} port={} gossip_port={} virt_type={}", core_.config.node_name,
            core_.config.api_port, core_.config.gossip_port,
            core_.accelerator->type() == compute::VirtType::kKvm ? "kvm" : "qemu");
  sd_notify(0, "READY=1");
  FollowChanges();
  networks_.services.Wake();
  core_.loop.Run();

  // The daemon stops in the reverse order: it refuses new requests, then new jobs, and then waits
  // for the running jobs.
  sd_notify(0, "STOPPING=1");
  log::Info("stopping node={}", core_.config.node_name);
  // This comes first, because systemd kills a daemon whose last jobs take too long.
  log::IfFailed("noting the stop", core_.unclean_starts.NoteCleanStop());
  front_.server.Stop();
  local_server.reset();
  front_.tunnels.Stop(fmt::format("node {} is stopping", core_.config.node_name));
  core_.workers.Stop();
  // The workers may have dropped the job of Stop(), or run another heartbeat after it.
  if (stopping_) networks_.voice.OnStop();
  SaveOnStop();
  if (fatal_) return std::unexpected(EndWith(*fatal_));
  if (const auto done = core_.store->nodes.SetState(core_.self, "stopped"); !done) {
    log::Warn("the database could not be told that this node stops error={}", done.error().message);
  }
  return {};
}

void Daemon::FollowChanges() {
  core_.rows.OnChange([this] { core_.loop.Post([this] { WakeJobs(); }); });
  core_.rows.Invalidate();  // No hint could reach this node before it had joined.
  WakeJobs();
}

void Daemon::SaveOnStop() {
  // A restore may follow, so the disks must know of a take that the cached rows do not show yet.
  if (const auto rows = core_.rows.Fresh()) {
    log::IfFailed("noting names", files_.disposal.NoteNames(**rows));
    const auto when_all_are_due = api::LoginLog::Clock::now() + api::LoginLog::kFailurePeriod;
    log::IfFailed("recording logins",
                  front_.api.context.auth.logins().Save(core_.store->events, when_all_are_due));
  }
  log::IfFailed("saving the rows", SaveRows());
}

// The rows of an empty or a foreign database must not replace the last ones of this cluster, which
// a restore and a start without the database rely on.
Result<void> Daemon::SaveRows() {
  const auto rows = core_.rows.Last();
  if (rows->cluster.id != core_.cluster_id) return {};
  return saved_rows_.Save(*rows);
}

void Daemon::Stop(Ending ending) {
  if (std::exchange(stopping_, true)) return;
  // This job runs after a running heartbeat, and before the row becomes "stopped". The state is
  // only informative, so the write may fail.
  (void)core_.workers.Submit("heartbeat", [this] {
    networks_.voice.OnStop();
    (void)core_.store->nodes.SetState(core_.self, "stopping");
  });
  jobs_.Stop();
  LeaveCluster(ending);
}

void Daemon::LeaveCluster(Ending ending) {
  const auto leave = [this] { core_.cluster->Leave([this] { core_.loop.Stop(); }); };
  if (ending == Ending::kStop) return networks_.services.Stop(leave);
  // This time begins before that in the database, so it also ends first.
  const net::BootTime deadline = net::BootTimeNow() + net::kRestartLimit;
  core_.cluster->KeepRole(net::kRestartLimit, [this, leave, deadline](bool kept) {
    if (!kept) return networks_.services.Stop(leave);
    log::Info("the network services run on during the restart seconds={}",
              net::kRestartLimit.count());
    TellServices();
    networks_.services.Detach(deadline, leave);
  });
}

void Daemon::WakeJobs() {
  jobs_.OnRowsChanged();
  networks_.meshes.FollowRows();
  if (serving_term_ != 0) networks_.services.FollowRows();
  const auto before = std::exchange(seen_rows_, core_.rows.Last());
  if (store::IsUrgentChange(*before, *seen_rows_, core_.self)) saving_job_->Begin();
}

void Daemon::TellServices() {
  const RoleKeeper& role = core_.cluster->role();
  const std::uint64_t term = role.role().highest.term;
  serving_term_ = role.Serving() ? term : 0;
  networks_.services.Tick({role.Serving(), role.Unsure(), term});
  front_.groups.Tick(role.Serving() ? std::optional(Tenure{term, core_.self}) : std::nullopt);
}

void Daemon::Tick() {
  core_.cluster->Tick();
  core_.rows.Tick();
  TellServices();
  jobs_.Tick(!core_.rows.away() && core_.database_writable != 0);
}

void Daemon::Schedule() {
  AddJobs();
  core_.loop.OnSignal(SIGTERM, [this] { Stop(); });
  // Under systemd, SIGINT announces a restart: see sf-node.service.
  const bool is_service = std::getenv("NOTIFY_SOCKET") != nullptr;
  core_.loop.OnSignal(SIGINT,
                      [this, is_service] { Stop(is_service ? Ending::kRestart : Ending::kStop); });
  core_.loop.Every(1s, [this] { Tick(); });
  core_.loop.Every(500ms, [this] {
    // The role keeper notices if this process has been stopped for a while.
    core_.cluster->WakeRole();
    networks_.services.Prolong();
    core_.cluster->SetServicesFailed(networks_.services.HaveFailed());
  });
  std::uint64_t watchdog_us = 0;
  if (sd_watchdog_enabled(0, &watchdog_us) > 0) {
    core_.loop.Every(std::chrono::milliseconds(watchdog_us / 2000),
                     [] { sd_notify(0, "WATCHDOG=1"); });
  }
}

}  // namespace sf
