// SPDX-License-Identifier: Apache-2.0
// These routes serve named snapshots, and the two rebuilds that keep data.
#include "node/types/restore.h"

#include "node/api/resources.h"
#include "node/control/instances/instance_restore.h"
#include "node/control/instances/named_snapshots.h"
#include "node/types/codec.h"
#include "node/types/endpoints/restore.h"

namespace sf::api::restore {
namespace {

Result<std::vector<NamedSnapshotView>> List(Context& api, const Call& call) {
  return control::ListNamedSnapshots(api.control, TRY(instances::Resolve(api, call)));
}

Result<NamedSnapshotView> Take(Context& api, const Call& call, const NamedSnapshotCreate& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return control::TakeNamedSnapshot(api.control, call.ToRequest(), instance, request);
}

Result<void> Delete(Context& api, const Call& call) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return control::DeleteNamedSnapshot(api.control, instance, call.names.at(1));
}

Answer Restore(Context& api, const Call& call, const InstanceRestore& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return instances::AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::RestoreInstance(context, call.ToRequest(), instance, request);
  });
}

Answer Undo(Context& api, const Call& call, const InstanceUndo& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return instances::AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::UndoRebuild(context, call.ToRequest(), instance);
  });
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListNamedSnapshots, List);
  table.Add(endpoints::kTakeNamedSnapshot, Take, instances::Host);
  table.Add(endpoints::kDeleteNamedSnapshot, Delete);
  table.AddDelegable(endpoints::kRestoreInstance, Restore);
  table.AddDelegable(endpoints::kUndoRebuild, Undo);
}

}  // namespace sf::api::restore
