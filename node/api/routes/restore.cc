// SPDX-License-Identifier: Apache-2.0
// These routes serve named snapshots, kept disks, restores, clones and undos.
#include "node/types/restore.h"

#include <ranges>

#include "node/api/resources.h"
#include "node/control/instances/instance_from_snapshot.h"
#include "node/control/instances/instance_restore.h"
#include "node/control/instances/kept_disks.h"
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
  return control::TakeNamedSnapshot(api.control, instance, request);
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
template <class Query>
Query WithOwnerOfInstance(const Call& call, Query query) {
  const std::string ref = query.instance.value_or("");
  if (IsUuid(ref)) query.children = query.children || !query.name_space;
  if (const std::size_t slash = ref.find('/'); slash != std::string::npos) {
    const std::string owner = ref.substr(0, slash);
    if (query.name_space.value_or(owner) == owner && call.caller.Owns(NamespaceId(owner))) {
      query.name_space = owner;
      query.children = false;
      query.instance = ref.substr(slash + 1);
    }
  }
  return query;
}

Result<std::vector<NamedSnapshotView>> Search(Context& api, const Call& call,
                                              const NamedSnapshotQuery& query) {
  const NamedSnapshotQuery meant = WithOwnerOfInstance(call, query);
  const std::string ref = query.instance.value_or("");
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

Answer AnswerWithClone(const Call& call, const control::PlacedInstance& placed) {
  InstanceView made = View(placed.instance);
  if (!placed.password.empty()) made.password = placed.password;
  return Respond<InstanceView>(call, made);
}

Answer Clone(Context& api, const Call& call, const SnapshotClone& request) {
  return instances::CreateOnce(api, call, [&](const control::Repeatable& repeatable) -> Answer {
    const auto snapshot = TRY(control::FindOwnSnapshot(api.control, call.caller, call.names.at(0)));
    return AnswerWithClone(call, TRY(control::CloneSnapshot(api.control, call.ToRequest(), snapshot,
                                                            request, repeatable)));
  });
}

Result<std::vector<KeptDisksView>> ListKept(Context& api, const Call& call,
                                            const KeptDisksQuery& query) {
  const KeptDisksQuery meant = WithOwnerOfInstance(call, query);
  const auto found = TRY(control::SearchKeptDisks(api.control, call.caller,
                                                  TRY(ListedOwners(call, meant)), meant.instance));
  return found | std::views::transform(control::ViewOf) | std::ranges::to<std::vector>();
}

Result<control::FoundDisks> ResolveKept(Context& api, const Call& call) {
  return control::FindOwnKeptDisks(api.control, call.caller, call.names.at(0));
}

Result<void> EraseKept(Context& api, const Call& call) {
  return control::EraseKeptDisks(api.control, TRY(ResolveKept(api, call)).kept);
}

Result<void> RecordLabDeletion(Context& api, const Call& call, const LabDeletion& request) {
  return control::RecordLabDeletion(api.control, call.caller, request);
}

Answer RestoreKept(Context& api, const Call& call, const KeptDisksRestore& request) {
  const control::FoundDisks found = TRY(ResolveKept(api, call));
  return instances::AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::RestoreKeptDisks(context, call.ToRequest(), found, request);
  });
}

Answer CloneKept(Context& api, const Call& call, const SnapshotClone& request) {
  return instances::CreateOnce(api, call, [&](const control::Repeatable& repeatable) -> Answer {
    const KeptDisks kept = TRY(ResolveKept(api, call)).kept;
    return AnswerWithClone(call, TRY(control::CloneKeptDisks(api.control, call.ToRequest(), kept,
                                                             request, repeatable)));
  });
}

/// Like instances::Resolve(), but a name also means the deleted instance with the newest kept
/// disks.
Result<Instance> ResolveEvenIfDeleted(Context& api, const Call& call) {
  auto instance = instances::Resolve(api, call);
  if (instance || instance.error().code != Code::kNotFound) return instance;
  KeptDisksQuery query;
  query.name_space = TRY(ReadRequest<Scope>(call.body)).name_space;
  query.instance = call.names.at(0);
  query = WithOwnerOfInstance(call, query);
  const NamespaceId owner(query.name_space.value_or(call.caller.name_space.value));
  if (!call.caller.Owns(owner)) return instance;
  const auto found =
      TRY(control::SearchKeptDisks(api.control, call.caller, {owner}, query.instance));
  return found.empty() ? instance : api.store.instances.Find(found.back().kept.uuid);
}

Answer Undo(Context& api, const Call& call, const InstanceUndo& request) {
  const Instance instance = TRY(ResolveEvenIfDeleted(api, call));
  return instances::AnswerWithSuccessor(api, call, request.dry_run, [&](control::Context& context) {
    return control::UndoLastChange(context, call.ToRequest(), instance);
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
  table.Add(endpoints::kListKeptDisks, ListKept);
  table.Add(endpoints::kDeleteKeptDisks, EraseKept);
  table.Add(endpoints::kRecordLabDeletion, RecordLabDeletion);
  table.AddDelegable(endpoints::kRestoreKeptDisks, RestoreKept);
  table.AddDelegable(endpoints::kCloneKeptDisks, CloneKept);
}

}  // namespace sf::api::restore
