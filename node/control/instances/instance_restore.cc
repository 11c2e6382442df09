// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_restore.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/number.h"
#include "node/base/reference.h"
#include "node/control/instances/earlier_guest.h"
#include "node/control/instances/former_addresses.h"
#include "node/control/instances/instance_from_snapshot.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/new_instance.h"
#include "node/control/instances/restart_wish.h"
#include "node/control/instances/snapshot_check.h"
#include "node/model/lineage.h"
#include "node/model/network_advice.h"
#include "node/types/codec.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Replaces `now` by the guest of `then`.
Result<RebuiltInstance> ReturnTo(Context& context, const Request& request, const Instance& now,
                                 const Instance& then, const WantedInstance& wanted,
                                 const Origin& origin) {
  RebuiltInstance rebuilt;
  rebuilt.change = AsReplacement(now, wanted);
  const OldDisks disks = PurgeIf(TRY(ReadField<bool>(request.body, "purge")));
  const NewInstance successor{wanted, origin, SameGuest{then},
                              Predecessor{now, rebuilt.change, disks}};
  rebuilt.successor = TRY(MakeInstance(context, successor, request.warnings)).instance;
  for (const Interface& nic : then.interfaces) {
    if (std::ranges::contains(rebuilt.successor.interfaces, nic.mac, &Interface::mac)) continue;
    request.warnings.push_back(fmt::format(
        "{} no longer has its interface {}, so its guest may need new network settings; {}",
        now.spec.name, nic.mac, HowToRenewNetworkSettings(rebuilt.successor.spec)));
  }
  return rebuilt;
}

/// If a replacement has exchanged interfaces, the old ones return, as long as their networks exist.
/// Returns whether the interfaces of `wanted` have changed.
Result<bool> UseInterfacesOf(Context& context, const Instance& then, const Instance& now,
                             WantedInstance& wanted) {
  const auto is_same = [](const Interface& one, const Interface& other) {
    return one.network == other.network && one.mac == other.mac && one.ipv4 == other.ipv4 &&
           one.model == other.model;
  };
  if (std::ranges::mismatch(then.interfaces, now.interfaces, is_same).in1 == then.interfaces.end())
    return false;
  std::vector<InterfaceSpec> former;
  for (const Interface& nic : ReturningInterfaces(now.interfaces, then.interfaces)) {
    const auto networks = TRY(context.store.networks.List({.uuid = nic.network}));
    if (networks.empty() || networks[0].state != NetworkState::kCreated) return false;
    former.push_back(SpecOf(nic));
  }
  wanted.spec.interfaces = std::move(former);
  return true;
}

/// Clients repeat a request after kNotReady. If a restore waited so for another replacement, it
/// would then replace the result of that one.
Result<void> CheckIsNotBeingReplaced(const Instance& instance) {
  if (IsEnding(instance.state))
    return Fail(Code::kConflict, "instance {} has already been replaced or deleted", instance.uuid);
  if (!IsUnderConstruction(instance.state) || instance.spec.guest_id.empty()) return {};
  return Fail(Code::kConflict,
              "{0} is already being restored; to see the progress: sf instance events {0}",
              ReferenceTo(instance.spec.name_space.value, instance.spec.name));
}

/// Disks only grow, so each one keeps the size that it has `now`.
Result<void> KeepDiskSizes(Context& context, const Instance& now, const NamedSnapshot& snapshot,
                           WantedInstance& wanted) {
  for (std::size_t i = 0; i < std::min(now.disks.size(), wanted.disks.size()); ++i) {
    const auto part = snapshot.parts.find(wanted.disks[i].device);
    if (part == snapshot.parts.end() || now.disks[i].type != "disk") continue;
    const std::uint64_t gb = TRY(BytesOfDisk(context, now, i)) / kGigabyte;
    if (std::cmp_less_equal(gb * kGigabyte, part->second.virtual_size)) continue;
    wanted.disks[i].size_gb = static_cast<std::int64_t>(gb);
    const bool has_same_image = now.spec.disks[i].base == wanted.spec.disks[i].base;
    wanted.spec.disks[i].size_gb =
        has_same_image ? now.spec.disks[i].size_gb : wanted.disks[i].size_gb;
    if (i == 0) wanted.spec.spare_disk_gb = has_same_image ? now.spec.spare_disk_gb : 0;
  }
  return {};
}

void WarnOfLaterDisks(const Instance& now, const NamedSnapshot& snapshot, Warnings& warnings) {
  for (std::size_t i = snapshot.instance.disks.size(); i < now.disks.size(); ++i) {
    warnings.push_back(fmt::format("{} loses its disk {}, which was added after snapshot {}",
                                   now.spec.name, now.disks[i].device, snapshot.name));
  }
}

WantedInstance WithPresentSettings(const Context& context, const Instance& now,
                                   const Instance& then) {
  WantedInstance wanted = AsEarlierGuest(context, now, then);
  wanted.spec.cpus = now.spec.cpus;
  wanted.spec.memory_mb = now.spec.memory_mb;
  wanted.spec.devices = now.spec.devices;
  wanted.spec.placed_on = now.spec.placed_on;
  return wanted;
}

Result<RebuiltInstance> ReturnToSnapshot(Context& context, const Request& request,
                                         const Instance& instance, const NamedSnapshot& snapshot,
                                         const RestoreOverrides& overrides, bool stopped) {
  WantedInstance wanted = WithPresentSettings(context, instance, snapshot.instance);
  wanted.power_wanted = !stopped;
  TRY(KeepDiskSizes(context, instance, snapshot, wanted));
  WarnOfLaterDisks(instance, snapshot, request.warnings);
  const FromSnapshot origin =
      TRY(UseSnapshot(context, request, snapshot, SameGuest{snapshot.instance}, overrides, wanted));
  TRY(VerifyBeforeStopping(context, instance, snapshot));
  auto restored = ReturnTo(context, request, instance, snapshot.instance, wanted, origin);
  if (!restored && restored.error().code == Code::kNotReady)
    TRY(CheckIsNotBeingReplaced(TRY(context.store.instances.Find(instance.uuid))));
  if (!restored && restored.error().field == "placed_on" && !overrides.placed_on)
    restored.error().message += "; the instance is bound to that node, so specify another node";
  return restored;
}

/// The disks that a move has left serve like a snapshot, but stay on their node, and cannot grow.
Result<RebuiltInstance> ReturnToMovedDisks(Context& context, const Request& request,
                                           const Instance& now, const Instance& then,
                                           const KeptDisksRestore& asked) {
  WantedInstance wanted = WithPresentSettings(context, now, then);
  wanted.spec.placed_on.reset();
  ApplyOverrides(asked, wanted);
  if (DiskTotalGb(then) != DiskTotalGb(now)) {
    request.warnings.push_back(
        fmt::format("{} gets the disks from before its move, with {} GB instead of {} GB",
                    now.spec.name, DiskTotalGb(then), DiskTotalGb(now)));
  }
  return ReturnTo(context, request, now, then, wanted, FromEarlierDisks{then});
}

Result<RebuiltInstance> ReturnToKeptDisks(Context& context, const Request& request,
                                          const Instance& instance, const KeptDisks& kept,
                                          const KeptDisksRestore& asked) {
  const Instance then = TRY(FormerOwnerOf(context, kept));
  if (AreLeftByMove(kept, instance))
    return ReturnToMovedDisks(context, request, instance, then, asked);
  WantedInstance wanted = AsEarlierGuest(context, instance, then);
  ApplyOverrides(asked, wanted);
  const FromEarlierDisks origin{then};
  WantedInstance with_old_interfaces = wanted;
  const bool has_other_interfaces =
      TRY(UseInterfacesOf(context, then, instance, with_old_interfaces));
  auto undone = ReturnTo(context, request, instance, then, with_old_interfaces, origin);
  if (undone && has_other_interfaces) WarnOfClosedWaysIn(then, undone->successor, request.warnings);
  if (undone || undone.error().reason != Reason::kAddressInUse) return undone;
  request.warnings.push_back(fmt::format("{}, so {} keeps its current interfaces",
                                         undone.error().message, instance.spec.name));
  return ReturnTo(context, request, instance, then, wanted, origin);
}

Result<void> CheckKeepsName(const Instance& instance, const std::optional<std::string>& name) {
  if (name.value_or(instance.spec.name) == instance.spec.name) return {};
  return InField(
      "name",
      Fail(Code::kConflict,
           "instance {} still exists, and a restore cannot rename it; create a clone instead",
           instance.spec.name));
}

RebuiltInstance AsCreated(Instance made) {
  return {std::move(made), {.verdict = ChangeVerdict::kCreate}};
}

/// The old guest would get the ports, the deadline and the schedule of a stranger that has only its
/// name in common with it.
Result<void> CheckIsOfLineage(const Instance& instance, const KeptDisks& kept) {
  if (LineageOf(instance) == kept.lineage) return {};
  return Because(
      Reason::kNameInUse,
      Fail(Code::kConflict,
           "the disks {1} belong to an earlier instance named {0}; delete the present one, and run "
           "sf instance restore {0} {1}, or add --as NAME to that command to have both",
           ReferenceTo(kept.name_space.value, instance.spec.name), kept.name));
}

/// Whether the disks that an undo of `instance` should bring back are gone, so that `newest` are
/// older. A successor that was to keep no disks, as after a failed one, expects older ones.
bool AreOlderThanExpected(const KeptDisks& newest, const Instance& instance, bool is_deleted) {
  // The successor of a resize or a move was deleted before it had taken over these disks.
  const bool are_of_restart = instance.uuid == newest.uuid
                                  ? instance.restart_is(RestartState::kDone)
                                  : std::ranges::contains(instance.spec.former_uuids, newest.uuid);
  if (is_deleted && are_of_restart) return false;
  if (is_deleted || instance.spec.replaces.empty())
    return !newest.name.starts_with(store::kAfterDeletion);
  return instance.spec.keeps_old_disks && instance.spec.former_uuids.empty() &&
         newest.uuid != instance.spec.replaces;
}

std::unexpected<Error> NothingToUndo(const std::string& name) {
  return Fail(Code::kConflict,
              "{} has no rebuild or deletion to undo: no node keeps its earlier disks", name);
}

}  // namespace

Result<RebuiltInstance> RestoreInstance(Context& context, const Request& request,
                                        const Instance& instance, const InstanceRestore& asked,
                                        bool stopped) {
  TRY(CheckIsNotBeingReplaced(instance));
  TRY(CheckMayBeRebuilt(instance));
  const NamedSnapshot snapshot = TRY(FindNamedSnapshot(context, instance, asked.snapshot));
  return ReturnToSnapshot(context, request, instance, snapshot, asked, stopped);
}

Result<RebuiltInstance> RestoreSnapshot(Context& context, const Request& request,
                                        const NamedSnapshot& snapshot,
                                        const SnapshotRestore& asked) {
  WarnIfNotFlushed(request, snapshot);
  const auto instance = TRY(FindCurrentInstance(context, snapshot.instance));
  if (!instance || !asked.replace || IsEnding(instance->state))
    return AsCreated(TRY(RestoreDeletedInstance(context, request, snapshot, asked)));
  TRY(CheckKeepsName(*instance, asked.name));
  TRY(CheckIsNotBeingReplaced(*instance));
  TRY(CheckMayBeRebuilt(*instance));
  return ReturnToSnapshot(context, request, *instance, snapshot, asked, asked.stopped);
}

Result<RebuiltInstance> RestoreKeptDisks(Context& context, const Request& request,
                                         const FoundDisks& found, const KeptDisksRestore& asked) {
  const std::optional<Instance>& instance = found.current;
  // Under another name, a deleted instance returns beside the one that has taken its name.
  const bool is_beside = instance && LineageOf(*instance) != found.kept.lineage &&
                         asked.name.value_or(instance->spec.name) != instance->spec.name;
  if (!instance || is_beside) {
    const Instance then = TRY(FormerOwnerOf(context, found.kept));
    return AsCreated(TRY(RestoreDeletedInstance(context, request, then, asked)));
  }
  TRY(CheckIsOfLineage(*instance, found.kept));
  TRY(CheckKeepsName(*instance, asked.name));
  if (!asked.replace) {
    return Because(Reason::kMustReplace,
                   Fail(Code::kConflict, "instance {} exists; set replace to replace its disks",
                        instance->spec.name));
  }
  TRY(CheckIsNotBeingReplaced(*instance));
  TRY(CheckMayBeRebuilt(*instance));
  return ReturnToKeptDisks(context, request, *instance, found.kept, asked);
}

Result<RebuiltInstance> UndoLastChange(Context& context, const Request& request,
                                       const Instance& instance) {
  const bool is_deleted =
      IsEnding(instance.state) &&
      IsEnding(TRY(FindCurrentInstance(context, instance)).value_or(instance).state);
  if (!is_deleted) {
    // A repeated undo would wait for the first, and then take it back.
    if (instance.is_unfinished_undo()) TRY(CheckIsNotBeingReplaced(instance));
    TRY(CheckMayBeRebuilt(instance));
  }
  auto found = TRY(
      SearchKeptDisks(context, request.caller, {instance.spec.name_space}, instance.uuid.value));
  // A move has lost nothing, so its undo would only lose what was written since.
  std::erase_if(found, [](const FoundDisks& one) { return one.kept.name.starts_with(kAfterMove); });
  if (found.empty()) return NothingToUndo(instance.spec.name);
  const KeptDisks& newest = found.back().kept;
  if (!is_deleted) TRY(CheckIsOfLineage(instance, newest));
  if (AreOlderThanExpected(newest, instance, is_deleted)) {
    request.warnings.push_back(
        fmt::format("no disks are kept from the last change of {}, so it gets the older disks {}",
                    instance.spec.name, newest.name));
  }
  if (is_deleted) return RestoreKeptDisks(context, request, found.back(), {});
  return ReturnToKeptDisks(context, request, instance, newest, {});
}

}  // namespace sf::control
