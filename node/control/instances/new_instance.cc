// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/new_instance.h"

#include <algorithm>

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

/// Translates the request into the fields from which a node later reads it.
Instance RowFor(const NewInstance& request) {
  Instance row;
  row.uuid = InstanceId(MakeUuid());
  row.spec = request.wanted.spec;
  row.disks = request.wanted.disks;
  row.disk_gb = request.wanted.disk_gb;
  row.metadata = request.wanted.metadata;
  row.leased = request.wanted.leased;
  row.snapshots = request.wanted.snapshots;
  row.member = request.wanted.member;
  row.power_wanted = request.wanted.power_wanted;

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
  if (const auto* origin = std::get_if<FromSnapshot>(&request.origin))
    spec.restored = origin->files;
  if (const auto* origin = std::get_if<FromEarlierDisks>(&request.origin)) {
    row.disks_from = origin->owner.uuid;
    row.disk_gb = origin->owner.disk_gb;
    row.devices = origin->owner.devices;
  }
  return row;
}

Result<Placement> RankWithoutPredecessor(Context& context, const NewInstance& request,
                                         Instance& row, Warnings& warnings) {
  if (request.group) return Rank(context, row);
  if (std::holds_alternative<FromImages>(request.origin)) return RankNew(context, row);
  const auto* const guest = std::get_if<SameGuest>(&request.identity);
  return RankWithWhatFits(context, row,
                          guest != nullptr ? guest->then.spec.placed_on : std::nullopt, warnings);
}

Result<Instance> RecordWithoutPredecessor(Context& context, const NewInstance& request,
                                          const Instance& row, const Placement& placement,
                                          Warnings& warnings) {
  const auto* const origin = std::get_if<FromSnapshot>(&request.origin);
  if (origin != nullptr && std::holds_alternative<SameGuest>(request.identity))
    return RecordWithFormerAddresses(context, row, origin->snapshot, placement, warnings);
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
  const bool from_snapshot = std::holds_alternative<FromSnapshot>(request.origin);
  const bool is_new_guest = std::holds_alternative<NewGuest>(request.identity);
  const bool replaces = request.predecessor.has_value();

  const bool is_create = from_images && is_new_guest && !replaces;
  const bool is_rebuild = from_images && is_new_guest && replaces;
  const bool is_clone = from_snapshot && is_new_guest && !replaces;
  const bool is_restore = from_snapshot && !is_new_guest;
  const bool is_undo = !from_images && !from_snapshot && !is_new_guest && replaces;
  if (is_create || (!request.group && (is_rebuild || is_clone || is_restore || is_undo))) return {};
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
