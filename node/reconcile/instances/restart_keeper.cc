// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/restart_keeper.h"

#include <chrono>

#include "compute/domain_xml.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/pause.h"
#include "node/base/test_point.h"
#include "node/model/network_advice.h"
#include "node/reconcile/instances/checkpoint_record.h"

namespace sf::reconcile {
namespace {

std::chrono::seconds TimeToShutDown() { return PendingRequests::kTimeout / TestSpeedup(); }

/// A guest that has announced its shutdown is only slow.
double EndOfShutdown(const Instance& row, const Restart& restart) {
  constexpr double kMoreSeconds = 1800;
  return restart.deadline + (row.agent.state == kAgentStopped ? kMoreSeconds : 0);
}

/// Such a guest has no system, or has hardly begun to boot, so it would ignore the power button.
bool HasNothingToLose(const Instance& row, const compute::InstanceFiles& files) {
  for (std::size_t i = 0; i < row.disks.size(); ++i) {
    const bool may_be_live_cd = row.disks[i].type == "cdrom" && !row.disks[i].url.empty();
    if (may_be_live_cd || images::HasData(files.Disk(i)).value_or(true)) return false;
  }
  return row.spec.devices.empty() && !row.agent.has_answered();
}

/// The scheduler refuses a node that is down, and a node may count as down just after its start.
bool IsAboutChosenNode(const Error& error) { return error.field == "placed_on"; }

}  // namespace

bool MayPassLater(const Error& error) {
  return error.code == Code::kUnavailable || error.code == Code::kNotReady ||
         error.code == Code::kTimeout || IsAboutChosenNode(error);
}

Result<void> RestartKeeper::Step(const InstanceId& id, const std::stop_token& stop) {
  const store::FreshRows rows = TRY(options_.rows.Fresh());
  if (!rows->instances.contains(id)) return {};
  const Instance& row = *rows->instances.at(id);
  if (!row.restart || row.state != InstanceState::kCreated) return {};
  Subject subject{row, *row.restart, rows->as_of, stop};
  const Restart& restart = subject.restart;

  Result<void> done;
  switch (restart.state) {
    case RestartState::kWaiting: done = Begin(subject); break;
    case RestartState::kStopping: done = StopGuest(subject); break;
    case RestartState::kCopying:
    case RestartState::kFinishing:
      if (subject.now <= restart.deadline)
        return Fail(Code::kNotReady, "node {} is copying", restart.node);
      done = Fail(Code::kConflict, "node {} has stopped copying its disks", restart.node);
      break;
    case RestartState::kReverting: return Revert(subject);
    case RestartState::kStarting:
    case RestartState::kFailed:
    case RestartState::kDone: break;
  }
  if (done) return {};
  const bool is_too_late = IsAboutChosenNode(done.error()) && subject.now > restart.deadline;
  if (MayPassLater(done.error()) && !is_too_late) return done;
  log::Warn("a restart is abandoned instance={} error={}", id, done.error().message);
  TRY(options_.store.restarts.Abandon(row, done.error().message));
  options_.steps.wake(restart.node);
  return {};
}

Result<void> RestartKeeper::Begin(const Subject& subject) {
  const Restart& restart = subject.restart;
  store::Store& store = options_.store;
  if (!restart.moves) return store.restarts.Advance(subject.row, RestartState::kStopping);
  if (!TRY(store.snapshots.UnderWayOf(subject.row.uuid)).empty())
    return Fail(Code::kNotReady, "a snapshot of instance {} is in progress", subject.row.uuid);
  TRY(TrackWrites(subject));
  TestPoint("move", "track");
  TRY(store.restarts.Advance(subject.row, RestartState::kCopying));
  options_.steps.wake(restart.node);
  return {};
}

// If the bitmap is lost later, the disks are sent whole a second time.
Result<void> RestartKeeper::TrackWrites(const Subject& subject) {
  const Instance& row = subject.row;
  const compute::InstanceFiles files = FilesOf(row.uuid);
  const bool runs = TRY(Runs(row.uuid));
  TRY(ForgetCheckpoint(files));
  if (!runs) TRY(DropDoubtfulCheckpoint(files, row.disks.size()));
  std::vector<compute::DiskCopy> disks;
  for (std::size_t i = 0; i < row.disks.size(); ++i) {
    if (row.disks[i].type == "cdrom") continue;
    disks.push_back({row.disks[i].device, ""});
    if (!runs) TRY(images::QemuImgAddBitmap(files.Disk(i), subject.restart.id));
  }
  if (!runs || disks.empty()) return {};
  log::IfFailed("removing old checkpoints", options_.hypervisor.RemoveCheckpoints(row.uuid));
  return options_.hypervisor.AddCheckpoint(row.uuid,
                                           compute::CheckpointXml(disks, subject.restart.id));
}

Result<void> RestartKeeper::StopGuest(Subject& subject) {
  const Restart& restart = subject.restart;
  if (!restart.has_asked) TRY(PrepareShutdown(subject));
  if (TRY(AwaitShutdown(subject))) return HandOverStopped(subject);
  if (subject.now > EndOfShutdown(subject.row, restart)) {
    return Fail(Code::kConflict,
                "the guest did not shut down within {} s; stop it or power it off, and try again",
                TimeToShutDown().count());
  }
  // A success has the next step follow at once. Slow guests must leave the places to others.
  constexpr double kWatchedSeconds = 60;
  const double asked_at = restart.deadline - static_cast<double>(TimeToShutDown().count());
  if (subject.now < asked_at + kWatchedSeconds) return {};
  return Fail(Code::kNotReady, "instance {} is shutting down", subject.row.uuid);
}

Result<void> RestartKeeper::PrepareShutdown(Subject& subject) {
  const Instance& row = subject.row;
  Restart& restart = subject.restart;
  // The copy or a snapshot may have taken long.
  TRY(options_.steps.complete(row, store::Finish::kRollBack));
  if (restart.wish.interfaces || restart.wish.name != row.spec.name) ForgetCloudInitCache(subject);
  const ActualDomain domain = TRY(options_.power.FindDomain(row.uuid)).value_or(ActualDomain());
  const bool was_on =
      row.power_wanted && !domain.off_on_purpose && !options_.power.IsShuttingDown(row.uuid);
  TRY(options_.store.restarts.RecordShutdown(row, was_on, TimeToShutDown()));
  restart.deadline = subject.now + static_cast<double>(TimeToShutDown().count());
  TestPoint("restart", "record_shutdown");
  return {};
}

// The restart goes on even if this fails.
void RestartKeeper::ForgetCloudInitCache(const Subject& subject) {
  constexpr std::chrono::milliseconds kPoll{100};
  constexpr int kMaxPolls = 300;
  if (!subject.row.spec.has_config_drive() || !subject.row.agent.ready()) return;
  nlohmann::json command = ExecuteCommand(kForgetCloudInitCache);
  command["purpose"] = "a restart";
  store::AgentOperationStore& operations = options_.store.agent_operations;
  auto operation = operations.Create(subject.row.uuid, nlohmann::json::array({command}));
  options_.steps.wake(options_.settings.self);
  for (int poll = 0; operation && poll < kMaxPolls && Pause(kPoll, subject.stop); ++poll) {
    operation = operations.Find(operation->uuid);
    using enum AgentOperationState;
    if (operation && operation->state != kQueued && operation->state != kPreflight &&
        operation->state != kExecuting)
      return;
  }
  log::Warn("the guest may keep its network settings instance={}", subject.row.uuid);
}

// libvirt sends us no events, and the plan would notice the end of the guest only after seconds.
Result<bool> RestartKeeper::AwaitShutdown(const Subject& subject) {
  constexpr std::chrono::milliseconds kPoll{40};
  constexpr int kMaxPolls = 25;
  const InstanceId& id = subject.row.uuid;
  if (!TRY(Runs(id))) return true;
  if (HasNothingToLose(subject.row, FilesOf(id))) {
    TRY(options_.hypervisor.PowerOff(id));
  } else if (!options_.power.IsShuttingDown(id) && subject.now <= subject.restart.deadline) {
    TRY(options_.power.AskToShutDown(subject.row));
    TestPoint("restart", "ask");
  }
  for (int poll = 0; poll < kMaxPolls && Pause(kPoll, subject.stop); ++poll) {
    if (!TRY(Runs(id))) return true;
  }
  return false;
}

Result<void> RestartKeeper::HandOverStopped(const Subject& subject) {
  const Instance& row = subject.row;
  const Restart& restart = subject.restart;
  const compute::InstanceFiles files = FilesOf(row.uuid);
  TestPoint("restart", "off");
  TRY(RemoveAll(files.former_domain()));
  // Other devices may need another kind of machine, or those addresses.
  if (const auto xml = options_.hypervisor.Describe(row.uuid);
      xml && restart.wish.devices == row.spec.devices)
    TRY(WriteWhole(files.former_domain(), *xml, Readable::kByOwner, Durability::kOrdinary));
  if (!restart.moves) return options_.steps.complete(row, store::Finish::kCommit);

  TRY(WriteWhole(files.move_fence(), restart.id, Readable::kByOwner, Durability::kLasting));
  TestPoint("move", "fence");
  TRY(options_.store.restarts.Advance(row, RestartState::kFinishing));
  options_.steps.wake(restart.node);
  return {};
}

Result<void> RestartKeeper::Revert(const Subject& subject) {
  const Instance& row = subject.row;
  const Restart& restart = subject.restart;
  const bool runs = TRY(Runs(row.uuid));
  // It would power off after its start.
  if (runs && restart.was_on && options_.power.IsShuttingDown(row.uuid) &&
      subject.now <= restart.deadline)
    return Fail(Code::kNotReady, "instance {} is shutting down", row.uuid);
  log::IfFailed("removing the fence of a move", RemoveAll(FilesOf(row.uuid).move_fence()));
  if (runs && restart.moves && !ReadCheckpoint(FilesOf(row.uuid)))
    log::IfFailed("removing the checkpoint of a move",
                  options_.hypervisor.RemoveCheckpoints(row.uuid));
  if (restart.was_on) {
    const auto started = options_.power.Request(row, PowerRequest::kPowerOn);
    if (!started && MayPassLater(started.error())) return std::unexpected(started.error());
    // The row wants it on by now, so the node keeps trying.
    log::IfFailed("starting a guest after its restart has failed", started);
  }
  TestPoint("restart", "revert");
  return options_.store.restarts.Advance(row, RestartState::kFailed);
}

Result<bool> RestartKeeper::Runs(const InstanceId& id) const {
  return TRY(options_.power.FindDomain(id)).value_or(ActualDomain()).running();
}

}  // namespace sf::reconcile
