// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/power_keeper.h"

#include "compute/capacity.h"
#include "compute/console.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/base/test_point.h"
#include "node/reconcile/instances/checkpoint_record.h"
#include "node/types/action.h"

namespace sf::reconcile {
namespace {

Action ActionOf(PowerRequest request) {
  switch (request) {
    case PowerRequest::kPowerOn: return Action::kPowerOn;
    case PowerRequest::kPowerOff: return Action::kPowerOff;
    case PowerRequest::kShutDown: return Action::kPowerShutdown;
    case PowerRequest::kReboot: return Action::kPowerReboot;
    case PowerRequest::kReset: return Action::kPowerReset;
    case PowerRequest::kPause: return Action::kPowerPause;
    case PowerRequest::kUnpause: break;
  }
  return Action::kPowerUnpause;
}

}  // namespace

ActualDomain ToActualDomain(const compute::DomainState& state) {
  ActualDomain domain{.off_on_purpose = state.by_guest_or_owner, .is_stalled = state.is_stalled};
  switch (state.power) {
    case compute::Power::kOn: domain.power = PowerState::kOn; break;
    case compute::Power::kOff: domain.power = PowerState::kOff; break;
    case compute::Power::kPaused: domain.power = PowerState::kPaused; break;
    case compute::Power::kCrashed: domain.power = PowerState::kCrashed; break;
  }
  return domain;
}

Result<std::vector<std::string>> PowerKeeper::Request(const Instance& instance,
                                                      PowerRequest request) {
  using enum PowerRequest;
  const InstanceId& id = instance.uuid;
  store::InstanceStore& instances = options_.store.instances;
  std::vector<std::string> warnings;
  if (request == kPowerOff || request == kShutDown) {
    if (instance.restart) TRY(options_.store.restarts.StayOff(id));
  } else if (instance.is_stopped_for_restart()) {
    return Fail(Code::kNotReady, "instance {} is being resized or moved", instance.spec.name);
  }
  if (request == kPowerOn) warnings = TRY(CheckStaysOn(instance));
  // The wish is stored first. Otherwise, the reconciler could undo the request.
  if (!instance.member.group.empty() && (request == kShutDown || request == kPowerOn))
    TRY(instances.RecordShutdownRequest(id, request == kShutDown));
  if (request == kPowerOff) TRY(instances.WantPowerOff(id));
  if (request == kPowerOn) TRY(PrepareStart(id));
  TRY(Deliver(instance, request));
  return warnings;
}

Result<void> PowerKeeper::Deliver(const Instance& instance, PowerRequest request) {
  TRY(Send(instance.uuid, request));
  UpdatePending(instance, request);
  if (request == PowerRequest::kReset) MarkConsoleStart(instance.uuid);
  return RecordRequest(instance, request);
}

Result<void> PowerKeeper::AskToShutDown(const Instance& instance) {
  return Deliver(instance, PowerRequest::kShutDown);
}

bool PowerKeeper::IsShuttingDown(const InstanceId& id) const {
  const auto pending = pending_.Find(id);
  return pending && pending->request == PowerRequest::kShutDown;
}

// A start may find a guest running that is about to power off.
Result<std::vector<std::string>> PowerKeeper::CheckStaysOn(const Instance& instance) {
  const auto pending = pending_.Find(instance.uuid);
  if (instance.login.boot != BootState::kStopping ||
      (pending && pending->request == PowerRequest::kReboot))
    return {};
  // The row may not know yet that the guest has stopped.
  const auto state = options_.hypervisor.State(instance.uuid);
  if (!state || IsOff(*state)) return {};
  if (instance.agent.state == kAgentStopped)
    return Fail(Code::kNotReady, "instance {} is still shutting down", instance.spec.name);
  return std::vector{fmt::format(
      "instance {} was asked to shut down; if its guest has begun to, it will still power off",
      instance.spec.name)};
}

// The domain is defined anew, and needs the host's ends of its NICs.
Result<void> PowerKeeper::PrepareStart(const InstanceId& id) {
  const auto state = options_.hypervisor.State(id);
  // A paused domain refuses the request, which must then leave the stop time alone.
  if (state && state->power == compute::Power::kPaused) return {};
  TRY(options_.store.instances.WantPowerOn(id));
  // The guest may have powered off so recently that its watcher has not noticed.
  if (state ? IsOff(*state) : state.error().code == Code::kNotFound) {
    TRY(EndBoot(id, BootState::kUnknown));
    MarkConsoleStart(id);
  }
  Instance row = TRY(options_.store.instances.Find(id));
  if (row.state != InstanceState::kCreated) return {};
  const auto nics = TRY(options_.builder.JoinMeshes(row));
  if (TRY(FindDomain(id)).value_or(ActualDomain()).running()) return {};
  Steps steps("restart", options_.metrics);
  auto started = options_.builder.Start(row, nics, steps);
  if (started || started.error().code != Code::kNotFound) return started;
  return Fail(Code::kConflict, "instance {} has lost a disk: {}", id, started.error().message);
}

Result<void> PowerKeeper::Send(const InstanceId& id, PowerRequest request) {
  compute::Hypervisor& hypervisor = options_.hypervisor;
  switch (request) {
    case PowerRequest::kPowerOn: return hypervisor.PowerOn(id);
    case PowerRequest::kPowerOff: return hypervisor.PowerOff(id);
    case PowerRequest::kShutDown: return hypervisor.ShutDown(id);
    case PowerRequest::kReboot: return hypervisor.RebootSoft(id);
    case PowerRequest::kReset: return hypervisor.RebootHard(id);
    case PowerRequest::kPause: return hypervisor.Pause(id);
    case PowerRequest::kUnpause: return hypervisor.Unpause(id);
  }
  return {};
}

// Any later request ends a pending shutdown. A reboot outlasts a pause and a power-on, because
// libvirt would otherwise turn the guest's next shutdown into a reboot.
void PowerKeeper::UpdatePending(const Instance& instance, PowerRequest request) {
  using enum PowerRequest;
  const auto pending = pending_.Find(instance.uuid);
  if (IsCurrentTimedStop(pending, instance)) return;
  if (AsksGuest(request)) {
    pending_.Begin(instance.uuid, request);
  } else if (pending &&
             (pending->request == kShutDown || request == kPowerOff || request == kReset)) {
    pending_.Forget(instance.uuid);
  }
}

Result<void> PowerKeeper::RecordRequest(const Instance& instance, PowerRequest request) {
  using enum PowerRequest;
  const InstanceId& id = instance.uuid;
  store::InstanceStore& instances = options_.store.instances;
  const ActualDomain domain = ToActualDomain(TRY(options_.hypervisor.State(id)));
  NoteIfJustStopped(instance, domain);
  // libvirt does not notice a pause of a guest that is stalled already.
  if (request == kPause && domain.is_stalled) TRY(instances.WantPause(id));
  if (AsksGuest(request) || request == kPowerOff || request == kReset) {
    const bool is_stopping = AsksGuest(request) && domain.running();
    TRY(EndBoot(id, is_stopping ? BootState::kStopping : BootState::kUnknown));
  }
  // A quick guest is off by now, and a snapshot must not take it for one that will restart.
  TRY(instances.RecordPower(id, domain.power, request == kShutDown && domain.off_on_purpose));
  TRY(AddEvent({ActionOf(request), id}));
  // The node no longer tries to start it, so the reason why it could not is out of date.
  if (request == kPowerOff && !instance.error_message.empty())
    return instances.ReplaceMessage(instance, "");
  return {};
}

void PowerKeeper::Tick() {
  for (const InstanceId& id : pending_.Due()) SubmitStep(id);
}

Result<void> PowerKeeper::OnHeartbeat(const store::FreshRows& rows, Clock::time_point sent) {
  constexpr std::chrono::seconds kTimeAfterOutage = std::chrono::minutes(15);
  const NodeId& self = options_.settings.self;
  std::vector<InstanceId> overdue;
  for (const auto& [id, instance] : rows->instances) {
    if (instance->node == self && IsOverdue(*instance, rows->as_of)) overdue.push_back(id);
  }
  if (!overdue.empty() && DatabaseTime(sent) == 0) {
    const ActorScope acting({"timer"});
    TRY(options_.store.instances.PostponeOverdueStops(self,
                                                      kTimeAfterOutage.count() / TestSpeedup()));
  }
  {
    const std::lock_guard lock(mutex_);
    last_heartbeat_ = {.sent = sent, .database_time = rows->as_of};
  }
  for (const InstanceId& id : overdue) {
    if (rows->instances.at(id)->state == InstanceState::kCreated) SubmitStep(id);
  }
  return {};
}

void PowerKeeper::OnOutage() {
  const std::lock_guard lock(mutex_);
  last_heartbeat_ = {};
}

// A statement may wait for a database that hangs, and a frozen node sees no failure at all.
double PowerKeeper::DatabaseTime(Clock::time_point now) const {
  constexpr std::chrono::seconds kThreeHeartbeats{30};
  const std::lock_guard lock(mutex_);
  return now - last_heartbeat_.sent > kThreeHeartbeats ? 0 : last_heartbeat_.database_time;
}

void PowerKeeper::SubmitStep(const InstanceId& id) {
  const auto step = [this, id] {
    if (const auto done = Step(id, PowerAction::kNone); !done) {
      log::Warn("a power request failed instance={} error={}", id, done.error().message);
      pending_.Reschedule(id, /*was_pressed=*/false);
    }
    const std::lock_guard lock(mutex_);
    queued_.erase(id);
  };
  const std::lock_guard lock(mutex_);
  if (!queued_.contains(id) && options_.workers.Submit(id.value, step)) queued_.insert(id);
}

Result<void> PowerKeeper::Step(const InstanceId& id, PowerAction planned) {
  if ((planned == PowerAction::kStart || planned == PowerAction::kResume) && IsBackingOff(id))
    return Fail(Code::kNotReady, "instance {} could not run; retrying shortly", id);
  // The times are read before the row, so a stop time that was just postponed is never overdue.
  PowerFacts facts{.pending = pending_.Find(id), .now = Clock::now()};
  facts.database_time = DatabaseTime(facts.now);

  const auto cached = options_.rows.Last();
  facts.row_is_stale = options_.rows.away() && cached->instances.contains(id);
  if (facts.row_is_stale && Exists(FilesOf(id).move_fence()))
    return Fail(Code::kNotReady, "instance {} may have moved to another node", id);
  Result<Instance> row = facts.row_is_stale ? Result<Instance>(Instance(*cached->instances.at(id)))
                                            : options_.store.instances.Find(id);
  if (!row && row.error().code == Code::kNotFound) pending_.Forget(id);
  if (!row) return std::unexpected(row.error());

  facts.domain = TRY(FindDomain(id));
  if (facts.domain && facts.pending && facts.pending->request == PowerRequest::kReboot)
    facts.awaits_reboot = TRY(options_.hypervisor.AwaitsReboot(id));
  const PowerAction action = NextPowerAction(*row, facts);
  if (action != planned && !IsStepOfRequest(action)) return {};
  return CarryOut(action, *row, facts);
}

Result<void> PowerKeeper::CarryOut(PowerAction action, Instance& row, const PowerFacts& facts) {
  const InstanceId& id = row.uuid;
  const bool is_timed =
      action == PowerAction::kBeginTimedStop ||
      (action == PowerAction::kFinishStop && facts.pending && facts.pending->is_timed());
  const ActorScope acting(is_timed ? Actor{"timer"} : ActorScope::Current());
  switch (action) {
    case PowerAction::kNone: break;
    case PowerAction::kStart: return Restart(row, facts);
    case PowerAction::kPowerOff:
      TRY(Send(id, PowerRequest::kPowerOff));
      TRY(RecordPower(row));
      return AddEvent({Action::kPowerOffCompleted, id});
    case PowerAction::kResume: return Resume(row);
    case PowerAction::kRecord: return RecordPower(row);
    case PowerAction::kBeginTimedStop:
      TRY(AddEvent({Action::kStopTimeReached, id}));
      pending_.Begin(id, PowerRequest::kShutDown, row.stop_at);
      break;
    case PowerAction::kPressButton: return PressButton(id, facts);
    case PowerAction::kWait: pending_.Reschedule(id, /*was_pressed=*/false); break;
    case PowerAction::kFinishStop:
      TRY(options_.store.instances.WantPowerOff(id));
      pending_.Forget(id);
      options_.rows.Refresh();  // The next plan has kPowerOff or kRecord.
      if (!facts.domain || !facts.domain->running()) break;
      return AddEvent({Action::kStopTimeEnforced, id});
    case PowerAction::kGiveUp: return GiveUp(id, facts.pending.value_or(PendingRequest()).request);
    case PowerAction::kForget: pending_.Forget(id); break;
  }
  return {};
}

Result<void> PowerKeeper::Restart(Instance& row, const PowerFacts& facts) {
  const InstanceId& id = row.uuid;
  Steps steps("restart", options_.metrics);
  if (facts.domain && facts.domain->power == PowerState::kCrashed && kills_.Explain()) {
    log::Warn("instance killed for lack of memory instance={}", id);
    (void)AddEvent({Action::kGuestKilled, id, {{"node", options_.settings.self.value}}});
  }
  // If a mesh cannot be joined now, the next pass tries again, and the instance does not fail.
  const auto nics = TRY(steps.Run("mesh", [&] { return options_.builder.JoinMeshes(row); }));
  MarkConsoleStart(id);
  const auto started = options_.builder.Start(row, nics, steps);
  if (!started) return OnFailedRestart(row, facts.domain.has_value(), started.error());
  log::Info("instance started again instance={}", id);
  if (facts.row_is_stale && options_.rows.away()) return {};
  TRY(options_.store.instances.RecordPower(id, PowerState::kOn, /*switched_off=*/false));
  return AddEvent(
      {Action::kPowerRestarted, id, {{"stages_ms", steps.milliseconds()}}, steps.seconds()});
}

// The instance fails only if its disks are gone or damaged. After a fault of the host, it waits.
Result<void> PowerKeeper::OnFailedRestart(const Instance& row, bool has_domain,
                                          const Error& error) {
  const InstanceId& id = row.uuid;
  if (error.code == Code::kUnavailable || error.code == Code::kNoCapacity)
    return std::unexpected(error);
  // This node removes a domain and its directory together, so a disk of the host is not mounted.
  const bool unmounted = has_domain && !Exists(FilesOf(id).folder());
  bool whole = true;
  for (std::size_t i = 0; i < row.disks.size(); ++i) {
    whole = whole && images::ReadBackingFile(FilesOf(id).Disk(i));
  }
  log::Warn("instance could not be started again instance={} error={}", id, error.message);
  // A group replaces a failed member, and need not wait for this host.
  if (!unmounted && (!whole || !row.member.group.empty())) {
    return options_.store.instances.Fail(id, "could not be restarted: " + error.message);
  }
  BackOff(id);
  return options_.store.instances.RecordObstacle(
      id, fmt::format("node {} cannot start it and keeps retrying: {}", options_.settings.self,
                      error.message));
}

Result<void> PowerKeeper::Resume(const Instance& row) {
  const InstanceId& id = row.uuid;
  constexpr std::uint64_t kMinFreeBytes = 64 << 20;
  BackOff(id);
  TRY(options_.store.instances.RecordObstacle(
      id,
      fmt::format("paused because the disk of node {} is full; it resumes when space is freed",
                  options_.settings.self),
      PowerState::kPaused));
  (void)options_.shelf.MakeRoom();  // Its error does not matter if there is enough space.
  if (TRY(compute::ReadDiskSpace(FilesOf(id).folder())).free_bytes < kMinFreeBytes) return {};
  TRY(Send(id, PowerRequest::kUnpause));
  TRY(RecordPower(row));
  return AddEvent({Action::kPowerResumed, id});
}

Result<void> PowerKeeper::PressButton(const InstanceId& id, const PowerFacts& facts) {
  const PendingRequest pending = facts.pending.value_or(PendingRequest());
  // Only a timed stop gets here with a paused guest.
  if (facts.domain && facts.domain->power == PowerState::kPaused)
    TRY(Send(id, PowerRequest::kUnpause));
  TRY(Send(id, pending.request));
  pending_.Reschedule(id, /*was_pressed=*/true);
  return pending.is_timed() ? EndBoot(id, BootState::kStopping) : Result<void>();
}

Result<void> PowerKeeper::GiveUp(const InstanceId& id, PowerRequest request) {
  pending_.Forget(id);
  const bool is_reboot = request == PowerRequest::kReboot;
  // libvirt drops a reboot only for a shutdown, which this guest ignores as well.
  if (is_reboot) TRY(Send(id, PowerRequest::kShutDown));
  return AddEvent(
      {Action::kPowerRequestIgnored, id, {{"request", is_reboot ? "reboot" : "shut down"}}});
}

void PowerKeeper::BackOff(const InstanceId& id) {
  constexpr std::chrono::seconds kRetryDelay{10};
  const std::lock_guard lock(mutex_);
  retry_at_[id] = Clock::now() + kRetryDelay;
}

bool PowerKeeper::IsBackingOff(const InstanceId& id) {
  const std::lock_guard lock(mutex_);
  std::erase_if(retry_at_, [now = Clock::now()](const auto& each) { return each.second <= now; });
  return retry_at_.contains(id);
}

Result<std::optional<ActualDomain>> PowerKeeper::FindDomain(const InstanceId& id) const {
  const auto state = options_.hypervisor.State(id);
  if (state) return std::optional(ToActualDomain(*state));
  if (state.error().code == Code::kNotFound) return std::optional<ActualDomain>();
  return std::unexpected(state.error());
}

Result<void> PowerKeeper::RecordPower(const Instance& row) {
  const ActualDomain domain = ToActualDomain(TRY(options_.hypervisor.State(row.uuid)));
  NoteIfJustStopped(row, domain);
  return options_.store.instances.RecordPower(row.uuid, domain.power, domain.off_on_purpose);
}

void PowerKeeper::NoteIfJustStopped(const Instance& row, const ActualDomain& domain) const {
  if (domain.off_on_purpose && row.power_state != PowerState::kOff)
    NoteCleanStop(FilesOf(row.uuid), row.disks.size());
}

// The owner's next read must not show the old boot as complete.
Result<void> PowerKeeper::EndBoot(const InstanceId& id, BootState next) {
  TRY(options_.store.instances.RecordBoot(id, next));
  options_.boot_ends(id, next);
  return {};
}

// A full disk must not prevent a start.
void PowerKeeper::MarkConsoleStart(const InstanceId& id) const {
  (void)compute::MarkConsoleStart(FilesOf(id).console_log());
}

Result<void> PowerKeeper::AddEvent(const NewEvent& event) {
  return options_.store.events.Add(event);
}

}  // namespace sf::reconcile
