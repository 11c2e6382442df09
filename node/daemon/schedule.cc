// SPDX-License-Identifier: Apache-2.0
// Lists the daemon's periodic jobs.
#include <algorithm>
#include <chrono>
#include <csignal>

#include "node/base/pause.h"
#include "node/base/test_point.h"
#include "node/control/instances/scheduled_snapshots.h"
#include "node/daemon/daemon.h"
#include "node/daemon/database_uptimes.h"
#include "node/daemon/reach_notices.h"
#include "node/health/conditions.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

constexpr auto kHeartbeatPeriod = 10s;

bool AllAlive(const ClusterView& view) {
  return std::ranges::all_of(view.members, [](const MemberView& member) {
    return member.state == gossip::MemberState::kAlive;
  });
}

bool IsSlow(const health::Findings& findings) {
  return std::ranges::any_of(findings, [](const health::Finding& finding) {
    return finding.condition == &health::kOverloaded || finding.condition == &health::kDiskSlow;
  });
}

/// Adapts work that has no result. Such a job stalls only if it hangs.
JobScheduler::Work WithoutResult(std::function<void()> work) {
  return [run = std::move(work)] {
    run();
    return Result<void>();
  };
}

JobHooks TickAndStop(auto& part) {
  return {.tick = [&part] { part.Tick(); }, .stop = [&part] { part.Stop(); }};
}

JobHooks OnlyStop(auto& part) {
  return {.stop = [&part] { part.Stop(); }};
}

}  // namespace

void Daemon::AddKeepers() {
  jobs_.Add(guests_.reconciler.job(),
            {.name = "instances", .condition = &health::kNothingReconciled, .follows_rows = true},
            TickAndStop(guests_.reconciler));
  jobs_.Add(guests_.build_check.job(),
            {.name = "build check", .condition = &health::kDiskUnwritable, .needs_database = false},
            TickAndStop(guests_.build_check));
  jobs_.Add(guests_.agents.job(), {.name = "agents", .follows_rows = true},
            OnlyStop(guests_.agents));
  jobs_.Add(networks_.meshes.job(), {.name = "meshes"}, TickAndStop(networks_.meshes));
  jobs_.Add(networks_.connections.job(), {.name = "connections"},
            {.tick = [this] { networks_.connections.Tick(); }});
  jobs_.Add(networks_.public_ports.job(), {.name = "public ports"},
            TickAndStop(networks_.public_ports));
  jobs_.Add(networks_.lans.job(), {.name = "LANs"}, OnlyStop(networks_.lans));
  jobs_.Add(networks_.ipv6.job(), {.name = "IPv6"}, OnlyStop(networks_.ipv6));
  jobs_.Add(networks_.database.job(), {.name = "database firewall"},
            TickAndStop(networks_.database));
  jobs_.Add(files_.copies.job(), {.name = "file replicas"}, TickAndStop(files_.copies));
  jobs_.Add(files_.repair.job(), {.name = "damaged files"}, TickAndStop(files_.repair));
  jobs_.Add(secrets_job_, {.name = "secrets", .condition = &health::kRotationUnfinished});
  jobs_.Add(networks_.services.container_job(),
            {.name = "services container", .condition = &health::kCannotServeNetworks});
  // TellServices() ticks these two, because they follow the network role.
  jobs_.Add(networks_.services.job(),
            {.name = "network services", .condition = &health::kCannotServeNetworks}, JobHooks());
  jobs_.Add(front_.groups.job(),
            {.name = "groups", .when = [this] { return serving_term_ != 0; }, .follows_rows = true},
            OnlyStop(front_.groups));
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
  jobs_.Every(1s,
              {.name = "scheduled snapshots",
               .when =
                   [this] {
                     return registered_ && control::HasDueSnapshot(*core_.rows.Last(), core_.self);
                   },
               .follows_rows = true},
              [this] { return RequestDueSnapshot(); });
  api::KeyUses& key_uses = front_.api.context.auth.uses();
  jobs_.Every(10s, {.name = "use of keys", .when = [&key_uses] { return key_uses.HasUnsaved(); }},
              [this, &key_uses] { return key_uses.Save(core_.store->grants); });
  api::LoginLog& logins = front_.api.context.auth.logins();
  using LoginClock = api::LoginLog::Clock;
  jobs_.Every(
      3s,
      {.name = "events of logins", .when = [&logins] { return logins.HasDue(LoginClock::now()); }},
      [this, &logins] { return logins.Save(core_.store->events, LoginClock::now()); });
  saving_job_ = &jobs_.Every(10s, {.name = "saving the rows"}, [this] { return SaveRows(); });
  jobs_.Every(kMaintenancePeriod, {.name = "daily backup", .condition = &health::kBackupMissing},
              [this] { return BackUpDaily(); });
}

void Daemon::AddHealthJobs() {
  jobs_.Every(20s, {.name = "health"}, WithoutResult([this] {
                guests_.build_check.NoteSlowness(IsSlow(front_.monitor.TakeSample()));
              }));
  // One node is enough, so the others need no connections for this.
  jobs_.Every(30s / TestSpeedup(),
              {.name = "database restarts",
               .when = [this] { return serving_term_ != 0; },
               .needs_database = false},
              WithoutResult([this] {
                health::RestartCounter counter = *core_.database_restarts.Read();
                ReadDatabaseUptimes(core_.config, counter);
                core_.database_restarts.Write(std::move(counter));
              }));
  jobs_
      .Every(60s / TestSpeedup(), {.name = "reach of tenants"},
             [this]() -> Result<void> {
               core_.reach_notices.Write(
                   TRY(FindReachNotices(*core_.store, *core_.rows.Last(), files_.access)));
               return {};
             })
      .Wake();
  // This is a job of its own, so that a hung disk cannot hold back the message about it.
  PeriodicJob& saving = jobs_.OnDemand({.name = "saving the notifications"}, [this] {
    return notify::SaveState(core_.config.storage_path, front_.notifier.state());
  });
  jobs_.Every(std::chrono::seconds(notify::kCheckPeriod) / TestSpeedup(),
              {.name = "notifications",
               .when = [this] { return !stopping_ && front_.notifier.IsNeeded(); },
               .needs_database = false},
              WithoutResult([this, &saving] {
                front_.notifier.Run();
                saving.Wake();
              }));
}

void Daemon::AddJobs() {
  AddKeepers();
  AddDatabaseJobs();
  AddHealthJobs();
  PeriodicJob& certificates =
      jobs_.Every(60s, {.name = "certificates"}, [this] { return RefreshCertificates(); });
  core_.loop.OnSignal(SIGHUP, [&certificates] { certificates.Begin(); });
  jobs_.Every(api::KeyWatch::kPeriod, {.name = "streams of ended keys"},
              WithoutResult([this] { front_.api.context.key_watch.Sweep(); }));
  jobs_.Every(1s, {.name = "members", .when = [this] { return networks_.voice.EndsSoon(); }},
              WithoutResult([this] { networks_.voice.Prolong(*core_.view()); }));
  jobs_.Every(1s,
              {.name = "address probes",
               .when = [this] { return serving_term_ != 0 && networks_.addresses.HasWork(); }},
              [this] { return networks_.addresses.Probe(); });
  jobs_.Every(1s,
              {.name = "power requests",
               .when = [this] { return guests_.power.HasDueRequests(); },
               .needs_database = false},
              WithoutResult([this] { guests_.power.Tick(); }));
  // The files of a node that is down get new replicas after some time.
  jobs_.Every(30s,
              {.name = "files of down nodes", .when = [this] { return !AllAlive(*core_.view()); }},
              WithoutResult([this] { files_.copies.Wake(); }));
  const auto pause = [this](std::chrono::milliseconds time) {
    PeriodicJob::NoteProgress();
    return Pause(time, jobs_.stop_token());
  };
  jobs_.Every(10s, {.name = "scrub", .needs_database = false},
              [this, pause] { return files_.scrub.Run(images::UnixNow(), pause); });
  jobs_.Every(10s, {.name = "scrub of bases"},
              [this, pause] { return files_.base_scrub.Run(images::UnixNow(), pause); });
  files_job_ =
      &jobs_.OnDemand({.name = "files", .key = "maintenance"}, [this] { return TendFiles(); });
  jobs_.Every(10s, {.name = "uplink", .needs_database = false},
              WithoutResult([this] { FollowUplink(); }));
  jobs_.Every(kMaintenancePeriod / TestSpeedup(), {.name = "maintenance"},
              [this] { return Maintain(); });
  // A hung guest can make this reading fail, and that is no fault of the node.
  jobs_.Every(compute::UsageHistory::kPeriod, {.name = "usage"},
              WithoutResult([this] { ReadUsage(); }));
  jobs_.Every(60s, {.name = "pending updates", .needs_database = false}, WithoutResult([this] {
                core_.updates.Write(FindPendingUpdates(core_.config.storage_path));
              }));
  jobs_.Every(
      20s, {.name = "test write", .condition = &health::kDiskUnwritable, .needs_database = false},
      [this] { return core_.disk_probe.Write(); });
}

}  // namespace sf
