// SPDX-License-Identifier: Apache-2.0
// These steps of InstanceBuilder take an instance from its host.
#include "compute/apparmor.h"
#include "compute/domain_logs.h"
#include "compute/tpm.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/types/action.h"

namespace sf::reconcile {

// The guest is paused, and not switched off: its QEMU makes the copy, and alone still knows the
// disks as they were at the snapshot's moment.
Result<DiskFate> InstanceBuilder::AwaitSnapshots(const InstanceId& id, Ending ending) {
  const store::FreshRows rows = TRY(rows_.Fresh());
  auto fate = disposal_.Decide(rows, id, ending);
  // The plan is out of date, and the next pass makes another one.
  if (!fate && fate.error().code == Code::kConflict)
    return Fail(Code::kNotReady, "{}", fate.error().message);
  if (fate || fate.error().code != Code::kNotReady) return fate;
  const auto state = hypervisor_.State(id);
  if (!state || state->power != compute::Power::kOn) return fate;
  TRY(plugs_.leave(id));
  (void)flush_(id);  // The snapshot may not have begun. It gets this result, and records it.
  TRY(hypervisor_.Pause(id));
  TRY(store_.events.Add({Action::kInstanceDeletionDelayed, id}));
  return fate;
}

Result<void> InstanceBuilder::RemoveDomain(const DiskFate& fate) {
  const InstanceId& id = fate.instance();
  if (!fate.is_erased() && compute::HasTpmState(id) && Exists(FilesOf(id).folder())) {
    auto off = hypervisor_.PowerOff(id);
    if (!off && off.error().code != Code::kNotFound) return off;
    TRY(compute::KeepTpmState(id, FilesOf(id)));
  }
  TRY(hypervisor_.Remove(id, /*keep_nvram=*/!fate.is_erased()));
  compute::RemoveAppArmorProfile(id.value);
  return {};
}

Result<void> InstanceBuilder::RemoveFromHost(const InstanceId& id, Ending ending, Steps& steps) {
  const DiskFate fate = TRY(AwaitSnapshots(id, ending));
  TRY(steps.Run("libvirt", [&] { return RemoveDomain(fate); }));
  // The folder goes last: the successor of a rebuild waits for that, and has the same NICs.
  if (ending != Ending::kFirstBuildFailed && ending != Ending::kBuiltAnew)
    TRY(steps.Run("nics", [&] { return plugs_.leave(id); }));
  return steps.Run("files", [&] { return disposal_.Dispose(fate); });
}

void InstanceBuilder::FlushForUndo(const InstanceId& id, const InstanceId& successor) {
  const auto rows = rows_.Last();
  const auto row = rows->instances.find(successor);
  if (row == rows->instances.end() || !row->second->spec.keeps_old_disks) return;
  const auto flushed = flush_(id);
  if (flushed || flushed.error().code == Code::kNotReady) return;
  (void)store_.events.Add(
      {Action::kUndoUnflushed, successor, {{"error", flushed.error().message}}});
}

// The successor may yet fail, so all that belongs to the disks is kept.
Result<void> InstanceBuilder::Retire(const InstanceId& id, const InstanceId& successor) {
  Steps steps("retire", metrics_);
  const DiskFate fate = TRY(AwaitSnapshots(id, Ending::kSuccessorFailed));
  FlushForUndo(id, successor);
  TRY(steps.Run("libvirt", [&] { return RemoveDomain(fate); }));
  TRY(steps.Run("nics", [&] { return plugs_.leave(id); }));
  return steps.Run("record", [&] { return store_.instances.RecordPredecessorStopped(successor); });
}

Result<void> InstanceBuilder::Remove(const InstanceId& id, Ending ending) {
  const auto rows = rows_.Last();
  const auto row = rows->instances.find(id);
  const RequestScope scope(row == rows->instances.end() ? "" : row->second->request);
  Steps steps("remove", metrics_);
  TRY(RemoveFromHost(id, ending, steps));
  const bool has_failed = row != rows->instances.end() && !row->second->error_message.empty();
  if (!has_failed) compute::RemoveDomainLogs(rows->cluster.id, id);
  if (ending == Ending::kOwnersWish) {
    auto deleted = steps.Run("record", [&] { return store_.instances.Deleted(id); });
    if (!deleted && deleted.error().code != Code::kConflict) return deleted;
  }
  log::Info("instance removed instance={} seconds={:.3f}", id, steps.seconds());
  return {};
}

}  // namespace sf::reconcile
