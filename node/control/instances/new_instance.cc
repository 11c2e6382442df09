// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/new_instance.h"

#include <algorithm>
#include <utility>

#include "node/base/uuid.h"
#include "node/control/instances/former_addresses.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/ranking.h"
#include "node/control/instances/replacement.h"
#include "node/control/instances/successor.h"
#include "node/control/networks/lans.h"
#include "node/store/instances/stop_times.h"
#include "node/types/action.h"

namespace sf::control {
namespace {

/// The blobs also know of the images below the disks. Those of an older release know nothing.
NamespaceId UserDataOwnerIn(const NamedSnapshot& snapshot) {
  for (const auto& [device, blob] : snapshot.parts) {
    if (!blob.user_data_of.empty()) return blob.user_data_of;
  }
  return UserDataOwnerOf(snapshot.instance);
}

/// Translates the request into the fields from which a node later reads it.
Instance RowFor(const NewInstance& request) {
  Instance row{request.wanted};
  row.uuid = InstanceId(MakeUuid());

  InstanceSpec& spec = row.spec;
  static_cast<InstanceHistory&>(spec) = {.created_stopped = !row.power_wanted};
  if (const auto* guest = std::get_if<SameGuest>(&request.identity)) {
    spec.guest_id = GuestIdOf(guest->then);
    spec.lineage = LineageOf(guest->then);
    row.login = guest->then.login;  // A guest prints its host keys only at its first boot.
    row.devices = guest->then.devices;
    row.creation = CreationOf(guest->then);
  }
  if (request.predecessor) {
    const Instance& old = request.predecessor->instance;
    spec.replaces = old.uuid;
    spec.lineage = LineageOf(old);
    row.devices = old.devices;
    row.creation = CreationOf(old);
  }
  if (const auto* origin = std::get_if<FromSnapshot>(&request.origin)) {
    spec.restored = origin->files;
    spec.user_data_of = UserDataOwnerIn(origin->snapshot);
  }
  if (const auto* origin = std::get_if<FromEarlierDisks>(&request.origin)) {
    spec.user_data_of = UserDataOwnerOf(origin->owner);
    spec.created_stopped = false;  // A guest has written to these disks.
    row.disks_from = origin->owner.uuid;
    row.disk_gb = origin->owner.disk_gb;
    row.devices = origin->owner.devices;
  }
  if (request.restart && request.predecessor) {
    const Instance& old = request.predecessor->instance;
    row.restart = request.restart;
    spec.former_uuids = old.spec.former_uuids;
    spec.former_uuids.push_back(old.uuid);
    spec.user_data_of = UserDataOwnerOf(old);
    spec.created_stopped = spec.created_stopped && old.has_never_run();
    if (row.disks_from.empty() && !request.restart->moves) row.disks_from = old.uuid;
  }
  return row;
}

/// Kept disks cannot leave their node, but they do not bind their new instance to it.
Result<Placement> RankAtKeptDisks(Context& context, const Instance& owner, Instance& row,
                                  Warnings& warnings) {
  const std::optional<NodeId> binding = std::exchange(row.spec.placed_on, owner.node);
  auto placement = RankWithWhatFits(context, row, std::nullopt, warnings);
  row.spec.placed_on = row.takes_kept_disks() ? owner.spec.placed_on : binding;
  if (!placement && placement.error().code == Code::kNotFound)
    placement.error().code = Code::kConflict;
  return placement;
}

Result<Placement> RankWithoutPredecessor(Context& context, const NewInstance& request,
                                         Instance& row, Warnings& warnings) {
  if (request.group) return Rank(context, row);
  if (std::holds_alternative<FromImages>(request.origin)) return RankNew(context, row);
  if (const auto* origin = std::get_if<FromEarlierDisks>(&request.origin))
    return RankAtKeptDisks(context, origin->owner, row, warnings);
  const auto* const guest = std::get_if<SameGuest>(&request.identity);
  return RankWithWhatFits(context, row,
                          guest != nullptr ? guest->then.spec.placed_on : std::nullopt, warnings);
}

Result<Instance> RecordWithoutPredecessor(Context& context, const NewInstance& request,
                                          const Instance& row, const Placement& placement,
                                          Warnings& warnings) {
  if (!row.disks_from.empty()) TRY(context.store.kept_disks.Lock(row));
  if (const auto* guest = std::get_if<SameGuest>(&request.identity)) {
    TRY(RecordWithFormerAddresses(context, row, guest->then, placement, warnings));
    TRY(context.store.kept_disks.PassOn(row));
    return context.store.instances.Find(row.uuid);
  }
  if (request.group && request.group->tenure) {
    const Tenure& tenure = *request.group->tenure;
    const auto succeed = [&](store::Session& session, Instance& made) {
      return context.store.groups.Succeed(session, made, tenure);
    };
    return context.store.instances.Create(row, placement, succeed);
  }
  const auto create = [&](Context& within) {
    return within.store.instances.Create(row, placement, {}, request.repeatable,
                                         request.needs_free_name);
  };
  const auto has_ports = [](const InterfaceSpec& nic) {
    return nic.open_ports || nic.floating_from || !nic.published.empty();
  };
  // Most instances need only the transaction of InstanceStore::Create().
  if (std::ranges::none_of(row.spec.interfaces, has_ports)) return create(context);
  const auto create_with_ports = [&](Context& within) -> Result<Instance> {
    TRY(create(within));
    TRY(Expose(within, row.uuid, row.spec.interfaces));
    return within.store.instances.Find(row.uuid);
  };
  return Together<Instance>(context, store::Finish::kCommit, create_with_ports);
}

Result<void> AddOriginEvent(Context& context, const NewInstance& request, const InstanceId& id) {
  std::optional<NewEvent> event;
  if (const auto* origin = std::get_if<FromEarlierDisks>(&request.origin))
    event = NewEvent{Action::kUndoRequested, id, {{"instance", origin->owner.uuid.value}}};
  if (const auto* origin = std::get_if<FromSnapshot>(&request.origin)) {
    const bool is_restore = std::holds_alternative<SameGuest>(request.identity);
    event = NewEvent{
        is_restore ? Action::kInstanceRestored : Action::kInstanceCloned,
        id,
        {{"snapshot", origin->snapshot.name}, {"instance", origin->snapshot.instance.spec.name}}};
  }
  if (!event) return {};
  auto added = context.store.events.Add(*event);
  // Once the instance is committed, the request must not fail any more.
  return context.store.database.is_nested() ? added : Result<void>();
}

}  // namespace

Result<void> CheckKindOf(const NewInstance& request) {
  const bool from_images = std::holds_alternative<FromImages>(request.origin);
  const bool is_new_guest = std::holds_alternative<NewGuest>(request.identity);
  const bool replaces = request.predecessor.has_value();

  const bool is_create = from_images && is_new_guest && !replaces;
  const bool is_rebuild = from_images && is_new_guest && replaces;
  const bool is_clone = !from_images && is_new_guest && !replaces;
  const bool is_restore = !from_images && !is_new_guest;
  const bool takes_over = std::holds_alternative<FromPredecessor>(request.origin);
  const bool is_whole =
      takes_over ? request.restart && replaces && !is_new_guest : !request.restart || replaces;
  if (is_whole && (is_create || (!request.group && (is_rebuild || is_clone || is_restore))))
    return {};
  return Fail(Code::kInternal,
              "instance {}: unsupported combination of origin, identity, predecessor and group",
              request.wanted.spec.name);
}

Result<PlacedInstance> MakeInstance(Context& context, const NewInstance& request,
                                    Warnings& warnings) {
  TRY(CheckKindOf(request));
  Instance row = RowFor(request);
  // The ranking must know whether it needs CPUs and memory. The transaction decides that again.
  if (!row.power_wanted) {
    const Namespace space = TRY(context.store.namespaces.Find(row.spec.name_space));
    store::SetStopTime(row, {.limits = {}, .stop_after_s = space.stop_after_s});
  }
  std::optional<Replacement> replacement;
  // A plain create ends nothing, and leaves its images to its node.
  if (request.predecessor || !std::holds_alternative<FromImages>(request.origin)) {
    const Successor successor = TRY(Successor::Admit(context, row));
    row = successor.instance();
    if (request.predecessor)
      replacement.emplace(
          TRY(Replacement::Plan(context, request, *request.predecessor, successor)));
  }

  PlacedInstance placed;
  if (replacement) {
    placed.placement = TRY(replacement->RankNodes(context));
    placed.instance = TRY(replacement->Record(context, placed.placement));
  } else {
    placed.placement = TRY(RankWithoutPredecessor(context, request, row, warnings));
    placed.instance =
        TRY(RecordWithoutPredecessor(context, request, row, placed.placement, warnings));
    WakeFor(context, placed.instance);
  }
  TRY(AddOriginEvent(context, request, row.uuid));
  WarnOfFewCpus(context, placed.instance, warnings);
  if (std::holds_alternative<NewGuest>(request.identity)) {
    for (const Interface& interface : placed.instance.interfaces)
      WarnOfLanDhcp(context, placed.instance, interface, warnings);
  }
  if (replacement) replacement->WarnOfOldInstance(warnings);
  return placed;
}

}  // namespace sf::control
