// SPDX-License-Identifier: Apache-2.0
// These routes serve named snapshots, restores, clones and undos.
#include "node/types/restore.h"

#include "node/api/resources.h"
#include "node/control/instances/instance_from_snapshot.h"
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

Result<SnapshotDeletionView> Delete(Context& api, const Call& call) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return control::DeleteNamedSnapshot(
      api.control, TRY(control::FindNamedSnapshot(api.control, instance, call.names.at(1))));
}

Result<SnapshotDeletionView> DeleteByUuid(Context& api, const Call& call) {
  return control::DeleteNamedSnapshot(
      api.control, TRY(control::FindOwnSnapshot(api.control, call.caller, call.names.at(0))));
}

Answer Restore(Context& api, const Call& call, const InstanceRestore& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return instances::AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::RestoreInstance(context, call.ToRequest(), instance, request);
  });
}

// As in a path, a UUID or NAMESPACE/NAME may mean the instance of a child.
Result<std::vector<NamedSnapshotView>> Search(Context& api, const Call& call,
                                              const NamedSnapshotQuery& query) {
  NamedSnapshotQuery meant = query;
  const std::string ref = query.instance.value_or("");
  if (IsUuid(ref)) meant.children = meant.children || !query.name_space;
  if (const std::size_t slash = ref.find('/'); slash != std::string::npos) {
    const std::string owner = ref.substr(0, slash);
    if (query.name_space.value_or(owner) == owner && call.caller.Owns(NamespaceId(owner))) {
      meant.name_space = owner;
      meant.children = false;
      meant.instance = ref.substr(slash + 1);
    }
  }
  auto found = control::SearchNamedSnapshots(api.control, call.caller,
                                             TRY(ListedOwners(call, meant)), meant);
  if (!found && found.error().code == Code::kNotFound)
    found.error().message += HintAtNamesakes<store::InstanceFilter>(call, api.store.instances, ref);
  return found;
}

Answer RestoreByUuid(Context& api, const Call& call, const SnapshotRestore& request) {
  const auto snapshot = TRY(control::FindOwnSnapshot(api.control, call.caller, call.names.at(0)));
  return instances::AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::RestoreSnapshot(context, call.ToRequest(), snapshot, request);
  });
}

Answer Clone(Context& api, const Call& call, const SnapshotClone& request) {
  return instances::CreateOnce(api, call, [&](const control::Repeatable& repeatable) -> Answer {
    const auto snapshot = TRY(control::FindOwnSnapshot(api.control, call.caller, call.names.at(0)));
    const auto placed =
        TRY(control::CloneSnapshot(api.control, call.ToRequest(), snapshot, request, repeatable));
    InstanceView made = View(placed.instance);
    if (!placed.password.empty()) made.password = placed.password;
    return Respond<InstanceView>(call, made);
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
  table.Add(endpoints::kDeleteSnapshotByUuid, DeleteByUuid);
  table.AddDelegable(endpoints::kRestoreInstance, Restore);
  table.AddDelegable(endpoints::kUndoRebuild, Undo);
  table.Add(endpoints::kFindNamedSnapshots, Search);
  table.AddDelegable(endpoints::kRestoreSnapshot, RestoreByUuid);
  table.AddDelegable(endpoints::kCloneSnapshot, Clone);
}

}  // namespace sf::api::restore
