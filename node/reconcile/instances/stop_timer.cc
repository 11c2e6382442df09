// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/stop_timer.h"

#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/base/test_point.h"

namespace sf::reconcile {

Result<void> StopTimer::OnHeartbeat(const store::FreshRows& rows, Clock::time_point sent) {
  // A statement may wait for a database that hangs, and a frozen node sees no failure at all.
  constexpr std::chrono::seconds kThreeHeartbeats{30};
  if (last_heartbeat_ && sent - *last_heartbeat_ > kThreeHeartbeats) OnOutage();

  const ActorScope acting({"timer"});
  bool has_overdue = false;
  std::map<InstanceId, double> stop_times;
  for (const auto& [id, instance] : rows->instances) {
    if (instance->node != options_.self || !IsOverdue(*instance, rows->as_of)) continue;
    has_overdue = true;
    if (instance->state == InstanceState::kCreated) stop_times.emplace(id, instance->stop_at);
  }
  if (last_heartbeat_) {
    SubmitSteps(stop_times);
  } else if (has_overdue) {
    TRY(options_.store.instances.PostponeOverdueStops(options_.self,
                                                      kTimeAfterOutage.count() / TestSpeedup()));
  }
  last_heartbeat_ = sent;
  return {};
}

void StopTimer::OnOutage() {
  last_heartbeat_.reset();
  const std::lock_guard lock(mutex_);
  overdue_.clear();
}

void StopTimer::SubmitSteps(const std::map<InstanceId, double>& stop_times) {
  const std::lock_guard lock(mutex_);
  std::erase_if(overdue_, [&stop_times](const auto& entry) {
    const auto present = stop_times.find(entry.first);
    return present == stop_times.end() || present->second != entry.second.stop_at;
  });
  for (const auto& [id, stop_at] : stop_times) {
    Overdue& overdue = overdue_.try_emplace(id, Overdue{stop_at}).first->second;
    if (overdue.has_job) continue;
    overdue.has_job =
        options_.workers.Submit(id.value, [this, instance = id] { RunStep(instance); });
  }
}

void StopTimer::RunStep(const InstanceId& id) {
  std::unique_lock lock(mutex_);
  if (!overdue_.contains(id)) return;
  Overdue overdue = overdue_.at(id);
  lock.unlock();
  if (const auto done = TakeStep(id, overdue); !done)
    log::Warn("an overdue instance is not stopped instance={} error={}", id, done.error().message);
  overdue.has_job = false;
  lock.lock();
  const auto entry = overdue_.find(id);
  if (entry != overdue_.end() && entry->second.stop_at == overdue.stop_at) entry->second = overdue;
}

Result<void> StopTimer::TakeStep(const InstanceId& id, Overdue& overdue) {
  store::InstanceStore& instances = options_.store.instances;
  // A start runs on this worker as well, so none can come between this check and the step.
  if (StopTimeOf(TRY(instances.Find(id))) != overdue.stop_at) return {};
  if (!overdue.first_asked) {
    TRY(AddEvent(id, "instance asked to shut down, because its stop time has come"));
    overdue.first_asked = Clock::now();
  }
  const auto state = options_.hypervisor.State(id);
  const bool is_off = state ? IsOff(*state) : state.error().code == Code::kNotFound;
  if (is_off || Clock::now() - *overdue.first_asked >= kShutdownTime / TestSpeedup()) {
    TRY(instances.WantPowerOff(id));
    options_.rows.Refresh();  // The reconciler powers it off.
    if (is_off) return {};
    return AddEvent(id, "instance will be powered off, because it has not shut down in time");
  }
  if (TRY(state).power == compute::Power::kPaused)
    TRY(options_.power.Request(id, compute::PowerRequest::kUnpause));
  TRY(options_.power.AskOnceToShutDown(id));
  TRY(instances.RecordBoot(id, BootState::kStopping));
  options_.boot_ends(id, BootState::kStopping);
  return {};
}

Result<void> StopTimer::AddEvent(const InstanceId& id, const char* message) {
  return options_.store.events.Add(
      {.object_type = "instance", .object = id.value, .message = message});
}

}  // namespace sf::reconcile
