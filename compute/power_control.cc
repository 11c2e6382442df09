// SPDX-License-Identifier: Apache-2.0
#include "compute/power_control.h"

#include "node/base/log.h"

namespace sf::compute {

using enum PowerRequest;

Result<void> PowerControl::Request(const InstanceId& id, PowerRequest request) {
  TRY(Send(id, request));
  if (request == kShutDown || request == kReboot) {
    Schedule(id, request, /*presses=*/1);
  } else if (request == kPowerOff || request == kReset || Pending(id) == kShutDown) {
    Forget(id);
  }
  return {};
}

Result<void> PowerControl::AskOnceToShutDown(const InstanceId& id) {
  TRY(Send(id, kShutDown));
  Forget(id);
  return {};
}

std::optional<PowerRequest> PowerControl::Pending(const InstanceId& id) const {
  const auto repeats = Find(id);
  return repeats ? std::optional(repeats->request) : std::nullopt;
}

bool PowerControl::HasPending() const {
  const std::lock_guard lock(mutex_);
  return !pending_.empty();
}

void PowerControl::Tick() {
  const auto now = Clock::now();
  const std::lock_guard lock(mutex_);
  for (auto& [id, repeats] : pending_) {
    if (now < repeats.due) continue;
    const bool is_submitted = options_.workers.Submit(id.value, [this, instance = id] {
      if (const auto done = Repeat(instance); !done)
        log::Warn("a power request failed instance={} error={}", instance, done.error().message);
    });
    if (is_submitted) repeats.due = Clock::time_point::max();
  }
}

Result<void> PowerControl::Send(const InstanceId& id, PowerRequest request) {
  Hypervisor& hypervisor = options_.hypervisor;
  switch (request) {
    case kPowerOn: return hypervisor.PowerOn(id);
    case kPowerOff: return hypervisor.PowerOff(id);
    case kShutDown: return hypervisor.ShutDown(id);
    case kReboot: return hypervisor.RebootSoft(id);
    case kReset: return hypervisor.RebootHard(id);
    case kPause: return hypervisor.Pause(id);
    case kUnpause: return hypervisor.Unpause(id);
  }
  return {};
}

Result<void> PowerControl::Repeat(const InstanceId& id) {
  const auto repeats = Find(id);
  // A newer request may have come since this job was submitted.
  if (!repeats || repeats->due != Clock::time_point::max()) return {};
  const PowerRequest request = repeats->request;
  // Neither a failure of libvirt nor a pause counts as a press that the guest has ignored.
  Schedule(id, request, repeats->presses);
  const auto state = options_.hypervisor.State(id);
  if (!state && state.error().code != Code::kNotFound) return tl::unexpected(state.error());
  if (!state || IsOff(*state) ||
      (request == kReboot && !TRY(options_.hypervisor.AwaitsReboot(id)))) {
    Forget(id);
    return {};
  }
  if (state->power == Power::kPaused) return {};
  if (repeats->presses == kMaxPresses) return GiveUp(id, request);
  TRY(Send(id, request));
  Schedule(id, request, repeats->presses + 1);
  return {};
}

Result<void> PowerControl::GiveUp(const InstanceId& id, PowerRequest request) {
  Forget(id);
  if (options_.is_shutting_down(id)) return {};
  // libvirt drops a reboot only for a shutdown, which this guest ignores as well.
  if (request == kReboot) TRY(Send(id, kShutDown));
  options_.on_ignored(id, request);
  return {};
}

std::optional<PowerControl::Repeats> PowerControl::Find(const InstanceId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = pending_.find(id);
  return found == pending_.end() ? std::nullopt : std::optional(found->second);
}

void PowerControl::Schedule(const InstanceId& id, PowerRequest request, int presses) {
  const std::lock_guard lock(mutex_);
  pending_.insert_or_assign(id, Repeats{request, Clock::now() + options_.period, presses});
}

void PowerControl::Forget(const InstanceId& id) {
  const std::lock_guard lock(mutex_);
  pending_.erase(id);
}

}  // namespace sf::compute
