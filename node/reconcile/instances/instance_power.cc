// SPDX-License-Identifier: Apache-2.0
// These steps of InstanceBuilder keep a built instance on or off.
#include "compute/capacity.h"
#include "compute/console.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/reconcile/instances/instance_builder.h"

namespace sf::reconcile {
namespace {

/// The pause after libvirt has refused to start a built instance.
constexpr std::chrono::seconds kRestartPause{10};

}  // namespace

Result<void> InstanceBuilder::Restart(const InstanceId& id) {
  Steps steps("restart", metrics_);
  if (IsResting(id))
    return Fail(Code::kNotReady, "instance {} failed to start; retrying shortly", id);
  const auto rows = rows_.Last();
  const bool remembered = rows_.away() && rows->instances.contains(id);
  Instance instance =
      remembered ? Instance(*rows->instances.at(id)) : TRY(store_.instances.Find(id));
  if (instance.state != InstanceState::kCreated || !instance.power_wanted) return {};
  // The domain may have been started, or switched off on purpose, since the host was looked at.
  const auto state = hypervisor_.State(id);
  if (!state && state.error().code != Code::kNotFound) return tl::unexpected(state.error());
  if (state && (!compute::IsOff(*state) || state->by_guest_or_owner)) return {};
  if (state && state->power == compute::Power::kCrashed && kills_.Explain()) {
    log::Warn("instance killed for lack of memory instance={}", id);
    (void)store_.events.Add(
        {.object_type = "instance",
         .object = id.value,
         .message = fmt::format("instance killed by the kernel of node {}, for lack of memory",
                                settings_.self)});
  }
  // If a mesh cannot be joined now, the next pass tries again, and the instance does not fail.
  const auto nics = TRY(steps.Run("mesh", [&] { return JoinMeshes(instance); }));
  (void)compute::MarkConsoleStart(FilesOf(id).console_log());  // A full disk must not stop it.
  const auto started = Start(instance, nics, steps);
  if (!started) return OnFailedRestart(instance, state.has_value(), started.error());
  log::Info("instance started again instance={}", id);
  if (remembered && rows_.away()) return {};
  TRY(store_.instances.RecordPower(id, "on", /*switched_off=*/false));
  return store_.events.Add({.object_type = "instance",
                            .object = id.value,
                            .message = "instance started again after its domain had ended",
                            .extra = {{"stages_ms", steps.milliseconds()}},
                            .duration_s = steps.seconds()});
}

// A domain without its folder means that a disk of the host is not mounted: this node removes both
// together.
Result<void> InstanceBuilder::OnFailedRestart(const Instance& instance, bool has_domain,
                                              const Error& error) {
  const InstanceId& id = instance.uuid;
  if (error.code == Code::kUnavailable || error.code == Code::kNoCapacity)
    return tl::unexpected(error);
  const bool unmounted = has_domain && !Exists(FilesOf(id).folder());
  bool whole = true;
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    whole = whole && images::ReadBackingFile(FilesOf(id).Disk(i));
  }
  log::Warn("instance could not be started again instance={} error={}", id, error.message);
  // A group replaces a failed member, and need not wait for this host.
  if (!unmounted && (!whole || !instance.member.group.empty())) {
    return store_.instances.Fail(id, "could not be restarted: " + error.message);
  }
  Rest(id);
  return store_.instances.RecordObstacle(
      id,
      fmt::format("node {} cannot start it and keeps retrying: {}", settings_.self, error.message));
}

Result<void> InstanceBuilder::Resume(const InstanceId& id) {
  constexpr std::uint64_t kEnoughToGoOn = 64 << 20;
  if (IsResting(id))
    return Fail(Code::kNotReady, "instance {} was paused by a full disk; retrying shortly", id);
  const Instance instance = TRY(store_.instances.Find(id));
  if (instance.state != InstanceState::kCreated || instance.pause_wanted ||
      !TRY(hypervisor_.State(id)).is_stalled)
    return {};
  Rest(id);
  TRY(store_.instances.RecordObstacle(
      id,
      fmt::format("paused because the disk of node {} is full; it resumes when space is freed",
                  settings_.self),
      PowerState::kPaused));
  (void)shelf_.MakeRoom();  // An error there is not one here, if there is room.
  if (TRY(compute::ReadDiskSpace(FilesOf(id).folder())).free_bytes < kEnoughToGoOn) return {};
  TRY(hypervisor_.Unpause(id));
  TRY(RecordPower(id));
  return store_.events.Add({.object_type = "instance",
                            .object = id.value,
                            .message = "instance resumed, because its node has room again"});
}

void InstanceBuilder::Rest(const InstanceId& id) {
  const std::lock_guard lock(mutex_);
  resting_until_[id] = std::chrono::steady_clock::now() + kRestartPause;
}

bool InstanceBuilder::IsResting(const InstanceId& id) {
  const std::lock_guard lock(mutex_);
  std::erase_if(resting_until_, [now = std::chrono::steady_clock::now()](const auto& each) {
    return each.second <= now;
  });
  return resting_until_.contains(id);
}

Result<void> InstanceBuilder::Stop(const InstanceId& id) {
  // The plan may be older than a power call that was in progress then.
  const Instance instance = TRY(store_.instances.Find(id));
  if (instance.state != InstanceState::kCreated || instance.power_wanted) return {};
  if (IsOff(TRY(hypervisor_.State(id)))) return RecordPower(id);
  TRY(hypervisor_.PowerOff(id));
  TRY(RecordPower(id));
  return store_.events.Add({.object_type = "instance",
                            .object = id.value,
                            .message = "instance switched off, as had been asked for"});
}

Result<void> InstanceBuilder::RecordPower(const InstanceId& id) {
  const compute::DomainState state = TRY(hypervisor_.State(id));
  return store_.instances.RecordPower(id, std::string(ToString(state.power)),
                                      state.by_guest_or_owner);
}

}  // namespace sf::reconcile
