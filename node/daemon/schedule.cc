// SPDX-License-Identifier: Apache-2.0
// Lists the daemon's periodic jobs.
#include <algorithm>
#include <chrono>
#include <csignal>

#include "node/base/pause.h"
#include "node/daemon/daemon.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

constexpr auto kHeartbeatPeriod = 10s;

bool AllAlive(const ClusterView& view) {
  return std::ranges::all_of(view.members, [](const MemberView& member) {
    return member.state == gossip::MemberState::kAlive;
  });
}

/// Adapts work that has no result. Such a job stalls only if it hangs.
JobScheduler::Work WithoutResult(std::function<void()> work) {
  return [run = std::move(work)] {
    run();
    return Result<void>();
  };
}

}  // namespace

void Daemon::AddKeepers() {
  jobs_.Add(guests_.reconciler,
            {.name = "instances", .condition = "NothingReconciled", .follows_rows = true});
  jobs_.Add(guests_.build_check,
            {.name = "build check", .condition = "DiskUnwritable", .needs_database = false});
  jobs_.Add(guests_.agents, {.name = "agents", .follows_rows = true});
  jobs_.Add(networks_.meshes, {.name = "meshes", .follows_rows = true});
  jobs_.Add(networks_.connections, {.name = "connections"});
  jobs_.Add(networks_.public_ports, {.name = "public ports"});
  jobs_.Add(networks_.ipv6, {.name = "IPv6"});
  jobs_.Add(networks_.database, {.name = "database firewall"});
  jobs_.Add(files_.copies, {.name = "file replicas"});
  jobs_.Add(files_.repair, {.name = "damaged files"});
  jobs_.Add(secrets_job_, {.name = "secrets", .condition = "RotationUnfinished"});
  jobs_.Add(networks_.services.container_job(),
            {.name = "services container", .condition = "CannotServeNetworks"});
  // TellServices() ticks these two, because they follow the network role.
  jobs_.Add(networks_.services, {.name = "network services", .condition = "CannotServeNetworks"});
  jobs_.Add(
      front_.groups,
      {.name = "groups", .when = [this] { return serving_term_ != 0; }, .follows_rows = true});
}

void Daemon::AddDatabaseJobs() {
  jobs_.Every(1s,
              {.name = "registration", .key = "heartbeat", .when = [this] { return !registered_; }},
              [this] { return RegisterLate(); });
  jobs_.Every(kHeartbeatPeriod,
              {.name = "heartbeat", .when = [this] { return registered_.load(); }},
              [this] { return Heartbeat(); });
  jobs_.Every(kHeartbeatPeriod,
              {.name = "lost nodes", .when = [this] { return registered_ && serving_term_ != 0; }},
              [this] { return DeclareLost(); });
  jobs_.Every(2s, {.name = "database host"}, WithoutResult([this] {
                core_.store->database.ShareWith(core_.view()->members.size());
                core_.store->database.ChooseHost();
              }));
  jobs_.Every(1s, {.name = "database move", .when = [this] { return core_.rows.away(); }},
              WithoutResult([this] { FollowDatabase(); }));
  jobs_.Every(5s,
              {.name = "stalled instances",
               .when = [this] { return guests_.reconciler.HasStallsToRecord(); }},
              [this] { return guests_.reconciler.RecordStalls(); });
  jobs_.Every(10s,
              {.name = "abandoned downloads",
               .when = [this] { return registered_ && files_.fetcher.NeedsRecovery(); }},
              [this]() -> Result<void> {
                if (TRY(files_.fetcher.RecoverFetches())) WakeNode(core_.self);
                return {};
              });
  jobs_.Every(10s, {.name = "saving the rows"}, [this] { return RememberRows(); });
  jobs_.Every(kMaintenancePeriod, {.name = "daily backup", .condition = "BackupMissing"},
              [this] { return BackUpDaily(); });
}

void Daemon::AddJobs() {
  AddKeepers();
  AddDatabaseJobs();
  PeriodicJob& certificates =
      jobs_.Every(60s, {.name = "certificates"}, [this] { return RefreshCertificates(); });
  core_.loop.OnSignal(SIGHUP, [&certificates] { certificates.Begin(); });
  jobs_.Every(api::KeyWatch::kPeriod, {.name = "deleted keys"},
              WithoutResult([this] { front_.api.context.key_watch.Sweep(); }));
  jobs_.Every(1s, {.name = "members", .when = [this] { return networks_.voice.EndsSoon(); }},
              WithoutResult([this] { networks_.voice.Prolong(*core_.view()); }));
  // The files of a node that is down get new replicas after some time.
  jobs_.Every(30s,
              {.name = "files of down nodes", .when = [this] { return !AllAlive(*core_.view()); }},
              WithoutResult([this] { files_.copies.Wake(); }));
  jobs_.Every(10s, {.name = "scrub", .needs_database = false}, WithoutResult([this] {
                files_.scrub.Run(images::UnixNow(), [this](std::chrono::milliseconds time) {
                  PeriodicJob::NoteProgress();
                  return Pause(time, jobs_.stop_token());
                });
              }));
  files_job_ =
      &jobs_.OnDemand({.name = "files", .key = "maintenance"}, [this] { return TendFiles(); });
  jobs_.Every(kMaintenancePeriod, {.name = "maintenance"}, [this] { return Maintain(); });
  // A hung guest can make this reading fail, and that is no fault of the node.
  jobs_.Every(compute::UsageHistory::kPeriod, {.name = "usage"},
              WithoutResult([this] { ReadUsage(); }));
  jobs_.Every(60s, {.name = "pending updates", .needs_database = false}, WithoutResult([this] {
                core_.updates.Write(FindPendingUpdates(core_.config.storage_path));
              }));
  jobs_.Every(20s, {.name = "health"},
              WithoutResult([this] { front_.api.context.health.Sample(); }));
  jobs_.Every(20s, {.name = "test write", .condition = "DiskUnwritable", .needs_database = false},
              [this] { return core_.disk_probe.Write(); });
}

}  // namespace sf
