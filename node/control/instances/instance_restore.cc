// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_restore.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/reference.h"
#include "node/control/differences.h"
#include "node/control/instances/earlier_guest.h"
#include "node/control/instances/instance_from_snapshot.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/new_instance.h"
#include "node/model/network_advice.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Replaces `now` by the guest of `then`.
Result<RebuiltInstance> ReturnTo(Context& context, const Request& request, const Instance& now,
                                 const Instance& then, const Instance& wanted,
                                 const Origin& origin) {
  RebuiltInstance rebuilt;
  rebuilt.change = AsReplacement(now, wanted);
  const NewInstance successor{wanted, origin, SameGuest{then}, Predecessor{now, rebuilt.change}};
  rebuilt.successor = TRY(MakeInstance(context, successor, request.warnings)).instance;
  for (const Interface& nic : then.interfaces) {
    if (std::ranges::count(rebuilt.successor.interfaces, nic.mac, &Interface::mac) > 0) continue;
    request.warnings.push_back(fmt::format(
        "{} no longer has its interface {}, so its guest may need new network settings; {}",
        now.spec.name, nic.mac, HowToRenewNetworkSettings(rebuilt.successor.spec)));
  }
  return rebuilt;
}

/// Gives the `former` interfaces the lists of the `present` ones, so that no removed source
/// returns.
void UseSourcesOf(const std::vector<InterfaceSpec>& present, std::vector<InterfaceSpec>& former) {
  for (std::size_t i = 0; i < std::min(present.size(), former.size()); ++i) {
    if (former[i].floating && present[i].floating_from)
      former[i].floating_from = present[i].floating_from;
  }
  std::map<int, Sources> of_ports;
  for (const InterfaceSpec& nic : present) {
    for (const PortSpec& port : nic.published) {
      if (port.from) of_ports.emplace(port.port, *port.from);
    }
  }
  for (InterfaceSpec& nic : former) {
    for (PortSpec& port : nic.published) {
      if (of_ports.contains(port.port)) port.from = of_ports[port.port];
    }
  }
}

/// If the replacement has exchanged interfaces, the old ones return, as long as their networks
/// exist. An interface that has stayed keeps its present ports.
Result<void> UseInterfacesOf(Context& context, const Instance& then, Instance& wanted) {
  std::vector<InterfaceSpec>& present = wanted.spec.interfaces;
  std::vector<InterfaceSpec> former = AsRequested(then).spec.interfaces;
  const auto is_same = [](const InterfaceSpec& one, const InterfaceSpec& other) {
    return one.network == other.network && one.mac == other.mac && one.address == other.address &&
           one.model == other.model;
  };
  if (std::ranges::mismatch(former, present, is_same).in1 == former.end()) return {};
  UseSourcesOf(present, former);
  for (InterfaceSpec& nic : former) {
    const auto networks = TRY(context.store.networks.List({.uuid = nic.network}));
    if (networks.empty() || networks[0].state != NetworkState::kCreated) return {};
    const auto kept = std::ranges::find(present, nic.mac, &InterfaceSpec::mac);
    if (kept == present.end() || kept->network != nic.network) continue;
    nic.floating = kept->floating;
    nic.open_ports = kept->open_ports;
    nic.floating_from = kept->floating_from;
    nic.published = kept->published;
  }
  present = std::move(former);
  return {};
}

/// Clients repeat a request after kNotReady. If a restore waited so for another replacement, it
/// would then delete the undo of that one.
Result<void> CheckIsNotBeingReplaced(const Instance& instance) {
  if (IsEnding(instance.state))
    return Fail(Code::kConflict, "instance {} has already been replaced or deleted", instance.uuid);
  if (!IsUnderConstruction(instance.state) || instance.spec.guest_id.empty()) return {};
  return Fail(Code::kConflict,
              "{0} is already being restored; to see the progress: sf instance events {0}",
              ReferenceTo(instance.spec.name_space.value, instance.spec.name));
}

Result<RebuiltInstance> ReturnToSnapshot(Context& context, const Request& request,
                                         const Instance& instance, const NamedSnapshot& snapshot,
                                         const RestoreOverrides& overrides, bool stopped) {
  Instance wanted = AsEarlierGuest(context, instance, snapshot.instance);
  wanted.power_wanted = !stopped;
  wanted.spec.cpus = instance.spec.cpus;
  wanted.spec.memory_mb = instance.spec.memory_mb;
  wanted.spec.devices = instance.spec.devices;
  wanted.spec.placed_on = instance.spec.placed_on;
  const FromSnapshot origin =
      TRY(UseSnapshot(context, request, snapshot, SameGuest{snapshot.instance}, overrides, wanted));
  auto restored = ReturnTo(context, request, instance, snapshot.instance, wanted, origin);
  if (!restored && restored.error().code == Code::kNotReady)
    TRY(CheckIsNotBeingReplaced(TRY(context.store.instances.Find(instance.uuid))));
  if (!restored && restored.error().field == "placed_on" && !overrides.placed_on)
    restored.error().message += "; the instance is bound to that node, so specify another node";
  return restored;
}

}  // namespace

Result<RebuiltInstance> RestoreInstance(Context& context, const Request& request,
                                        const Instance& instance, const InstanceRestore& asked) {
  TRY(CheckIsNotBeingReplaced(instance));
  TRY(CheckMayBeRebuilt(instance));
  const NamedSnapshot snapshot = TRY(FindNamedSnapshot(context, instance, asked.snapshot));
  return ReturnToSnapshot(context, request, instance, snapshot, asked, /*stopped=*/false);
}

Result<RebuiltInstance> RestoreSnapshot(Context& context, const Request& request,
                                        const NamedSnapshot& snapshot,
                                        const SnapshotRestore& asked) {
  WarnIfNotFlushed(request, snapshot);
  const auto instance = TRY(FindCurrentInstance(context, snapshot.instance));
  if (!instance || !asked.replace || IsEnding(instance->state)) {
    Instance made = TRY(RestoreDeletedInstance(context, request, snapshot, asked));
    return RebuiltInstance{std::move(made), {.verdict = ChangeVerdict::kCreate}};
  }
  if (asked.name.value_or(instance->spec.name) != instance->spec.name) {
    return InField(
        "name",
        Fail(Code::kConflict,
             "instance {} still exists, and a restore cannot rename it; create a clone instead",
             instance->spec.name));
  }
  TRY(CheckIsNotBeingReplaced(*instance));
  TRY(CheckMayBeRebuilt(*instance));
  return ReturnToSnapshot(context, request, *instance, snapshot, asked, asked.stopped);
}

Result<RebuiltInstance> UndoRebuild(Context& context, const Request& request,
                                    const Instance& instance) {
  // A repeated undo would wait for the first, and then take it back.
  if (instance.is_unfinished_undo()) TRY(CheckIsNotBeingReplaced(instance));
  TRY(CheckMayBeRebuilt(instance));
  const UndoOffer& undo = instance.undo;
  if (undo.instance.empty()) {
    return Fail(Code::kConflict, "{} has no rebuild to undo: no node has its previous disks",
                instance.spec.name);
  }
  if (!Answers(*context.cluster(), undo.node)) {
    return Fail(Code::kConflict, "the old disks of {} are on node {}, which is not responding",
                instance.spec.name, undo.node);
  }
  const Instance then = TRY(context.store.undos.FindReplaced(undo.instance));
  const Instance wanted = AsEarlierGuest(context, instance, then);
  const FromEarlierDisks origin{then};
  Instance with_old_interfaces = wanted;
  TRY(UseInterfacesOf(context, then, with_old_interfaces));
  auto undone = ReturnTo(context, request, instance, then, with_old_interfaces, origin);
  if (undone || undone.error().reason != Reason::kAddressInUse) return undone;
  request.warnings.push_back(fmt::format("{}, so {} keeps its current interfaces",
                                         undone.error().message, instance.spec.name));
  return ReturnTo(context, request, instance, then, wanted, origin);
}

}  // namespace sf::control
