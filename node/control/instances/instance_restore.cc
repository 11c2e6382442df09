// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_restore.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/reference.h"
#include "node/control/differences.h"
#include "node/control/instances/earlier_guest.h"
#include "node/control/instances/former_addresses.h"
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
    if (std::ranges::contains(rebuilt.successor.interfaces, nic.mac, &Interface::mac)) continue;
    request.warnings.push_back(fmt::format(
        "{} no longer has its interface {}, so its guest may need new network settings; {}",
        now.spec.name, nic.mac, HowToRenewNetworkSettings(rebuilt.successor.spec)));
  }
  return rebuilt;
}

void CopyFloating(const InterfaceSpec& from, InterfaceSpec& to) {
  to.floating = from.floating;
  to.open_ports = from.open_ports;
  to.floating_from = from.floating_from;
}

/// Gives an interface that returns only those of its ways in that are open now, with their present
/// settings. Its floating address succeeds that of the `present` interface at its `position`.
void KeepWhatIsOpen(const std::vector<InterfaceSpec>& present, std::size_t position,
                    InterfaceSpec& nic) {
  CopyFloating(nic.floating && position < present.size() ? present[position] : InterfaceSpec(),
               nic);
  for (const PortSpec& former : std::exchange(nic.published, {})) {
    for (const InterfaceSpec& other : present) {
      const auto open = std::ranges::find(other.published, former.port, &PortSpec::port);
      if (open == other.published.end()) continue;
      nic.published.push_back(*open);
      break;
    }
  }
}

/// If the replacement has exchanged interfaces, the old ones return, as long as their networks
/// exist. An interface that has stayed keeps its present ports, and no other one gets them.
/// Returns whether the interfaces have changed.
Result<bool> UseInterfacesOf(Context& context, const Instance& then, Instance& wanted) {
  std::vector<InterfaceSpec>& present = wanted.spec.interfaces;
  std::vector<InterfaceSpec> former = AsRequested(then).spec.interfaces;
  const auto is_same = [](const InterfaceSpec& one, const InterfaceSpec& other) {
    return one.network == other.network && one.mac == other.mac && one.address == other.address &&
           one.model == other.model;
  };
  if (std::ranges::mismatch(former, present, is_same).in1 == former.end()) return false;
  std::vector<InterfaceSpec> leaving = present;
  std::vector<std::size_t> returning;
  for (std::size_t i = 0; i < former.size(); ++i) {
    InterfaceSpec& nic = former[i];
    const auto networks = TRY(context.store.networks.List({.uuid = nic.network}));
    if (networks.empty() || networks[0].state != NetworkState::kCreated) return false;
    const auto kept = std::ranges::find(leaving, nic.mac, &InterfaceSpec::mac);
    if (kept == leaving.end() || kept->network != nic.network) {
      returning.push_back(i);
      continue;
    }
    CopyFloating(*kept, nic);
    nic.published = std::exchange(*kept, {}).published;
  }
  for (const std::size_t i : returning) KeepWhatIsOpen(leaving, i, former[i]);
  present = std::move(former);
  return true;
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
  const bool has_other_interfaces = TRY(UseInterfacesOf(context, then, with_old_interfaces));
  auto undone = ReturnTo(context, request, instance, then, with_old_interfaces, origin);
  if (undone && has_other_interfaces) WarnOfClosedWaysIn(then, undone->successor, request.warnings);
  if (undone || undone.error().reason != Reason::kAddressInUse) return undone;
  request.warnings.push_back(fmt::format("{}, so {} keeps its current interfaces",
                                         undone.error().message, instance.spec.name));
  return ReturnTo(context, request, instance, then, wanted, origin);
}

}  // namespace sf::control
