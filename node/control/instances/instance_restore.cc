// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_restore.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "images/image_ref.h"
#include "node/base/number.h"
#include "node/control/differences.h"
#include "node/control/images/disk_bases.h"
#include "node/control/instances/named_snapshots.h"
#include "node/control/instances/successor.h"
#include "node/model/machine.h"
#include "node/store/features.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

/// Returns a successor of `now` that is the guest of `then`.
Instance AsEarlierGuest(const Context& context, const Instance& now, const Instance& then) {
  Instance wanted;
  wanted.spec = then.spec;
  wanted.spec.guest_id = GuestIdOf(then);
  wanted.spec.restored.reset();
  wanted.spec.has_agent = then.spec.has_agent && context.gives_agent;
  // A guest prints its host keys only at its first boot.
  wanted.login = then.login;
  wanted.disks = then.disks;
  for (InstanceDisk& disk : wanted.disks) disk.artifact = {};  // Its node would fetch that.

  wanted.spec.name = now.spec.name;
  wanted.spec.interfaces = AsRequested(now).spec.interfaces;
  wanted.spec.lifetime_s = LifetimeOf(now);
  wanted.metadata = now.metadata;
  wanted.leased = now.leased;
  return wanted;
}

/// `message` becomes an event of the successor.
Result<RebuiltInstance> ReturnTo(Context& context, const Request& request, const Instance& now,
                                 const Instance& then, Instance wanted,
                                 const std::string& message) {
  const Successor successor = TRY(Successor::Admit(context, std::move(wanted)));
  RebuiltInstance rebuilt = TRY(RebuildAs(context, request, now, successor));
  for (const Interface& nic : then.interfaces) {
    if (std::ranges::count(rebuilt.successor.interfaces, nic.mac, &Interface::mac) > 0) continue;
    request.warnings.push_back(
        fmt::format("{} no longer has its interface {}, so its guest may need new network settings",
                    now.spec.name, nic.mac));
  }
  // The replacement is stored, so the call must not fail any more.
  (void)context.store.events.Add(
      {.object_type = "instance", .object = rebuilt.successor.uuid.value, .message = message});
  return rebuilt;
}

/// Returns nothing unless a node that answers has the blob.
Result<std::optional<DiskSource>> ReachableSource(Context& context, const BlobId& id) {
  for (const StoredBlob& stored : TRY(context.store.blobs.List({.uuid = id}))) {
    if (IsOnLiveNode(context, stored))
      return DiskSource{id, ToString(images::BlobSource(id.value, stored.blob.sha256))};
  }
  return std::nullopt;
}

Result<DiskSource> SourceOfPart(Context& context, const NamedSnapshot& snapshot,
                                const std::string& device) {
  const auto part = snapshot.parts.find(device);
  if (part != snapshot.parts.end()) {
    if (auto source = TRY(ReachableSource(context, part->second.uuid))) return *std::move(source);
  }
  return InField("snapshot", Fail(Code::kConflict, "no node that answers has {} of snapshot {}",
                                  device, snapshot.name));
}

/// A snapshot has no copy of a CD, and must outlive its image.
Result<DiskSource> SourceOfCd(Context& context, const Request& request, InstanceDisk& disk) {
  if (disk.url.empty()) return DiskSource();
  if (auto source = TRY(ReachableSource(context, disk.blob))) return *std::move(source);
  request.warnings.push_back(
      fmt::format("the CD {} is blank, because no node that answers has its image", disk.device));
  disk.size_gb = std::max<std::int64_t>(disk.size_gb, 1);
  return DiskSource();
}

Result<void> UseFilesOf(Context& context, const Request& request, const NamedSnapshot& snapshot,
                        Instance& wanted) {
  if (snapshot.state == "initial")
    return Fail(Code::kNotReady, "snapshot {} is under way", snapshot.name);
  if (snapshot.state != "created") {
    return InField("snapshot", Fail(Code::kConflict, "snapshot {} has failed: {}", snapshot.name,
                                    snapshot.error_message));
  }
  RestoredFiles files;
  for (InstanceDisk& disk : wanted.disks) {
    files.disks.push_back(TRY(disk.type == "cdrom" ? SourceOfCd(context, request, disk)
                                                   : SourceOfPart(context, snapshot, disk.device)));
  }
  if (snapshot.parts.contains(kNvramDevice))
    files.nvram = TRY(SourceOfPart(context, snapshot, kNvramDevice)).blob;
  if (snapshot.parts.contains(kTpmDevice)) {
    files.tpm = TRY(SourceOfPart(context, snapshot, kTpmDevice)).blob;
  } else if (wanted.spec.windows) {
    request.warnings.push_back(
        fmt::format("{} gets a new TPM, because it was running when snapshot {} was taken",
                    wanted.spec.name, snapshot.name));
  }
  wanted.spec.restored = std::move(files);
  return {};
}

/// A snapshot has at least one disk that is no CD.
Result<void> GrowFirstDisk(const NamedSnapshot& snapshot, std::int64_t size_gb, Instance& wanted) {
  const auto position = static_cast<std::size_t>(
      std::ranges::find(wanted.disks, "disk", &InstanceDisk::type) - wanted.disks.begin());
  InstanceDisk& disk = wanted.disks.at(position);
  constexpr auto kUnit = static_cast<std::int64_t>(kGigabyte);
  const std::int64_t least = (snapshot.parts.at(disk.device).virtual_size + kUnit - 1) / kUnit;
  if (size_gb < least)
    return WrongField("disk_size", "must be at least {} GB, because a disk cannot shrink", least);
  disk.size_gb = size_gb;
  wanted.spec.disks.at(position).size_gb = size_gb;
  wanted.spec.spare_disk_gb = 0;
  return {};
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
  for (InterfaceSpec& nic : former) {
    const auto networks = TRY(context.store.networks.List({.uuid = nic.network}));
    if (networks.empty() || networks[0].state != NetworkState::kCreated) return {};
    const auto kept = std::ranges::find(present, nic.mac, &InterfaceSpec::mac);
    if (kept == present.end() || kept->network != nic.network) continue;
    nic.floating = kept->floating;
    nic.open_ports = kept->open_ports;
    nic.published = kept->published;
  }
  present = std::move(former);
  return {};
}

}  // namespace

Result<RebuiltInstance> RestoreInstance(Context& context, const Request& request,
                                        const Instance& instance, const InstanceRestore& asked) {
  TRY(context.store.nodes.CheckAllKnow(store::kRestoreSchema));
  TRY(CheckMayBeRebuilt(instance));
  const NamedSnapshot snapshot = TRY(FindNamedSnapshot(context, instance, asked.snapshot));
  Instance wanted = AsEarlierGuest(context, instance, snapshot.instance);
  TRY(UseFilesOf(context, request, snapshot, wanted));
  if (asked.disk_size_gb) TRY(GrowFirstDisk(snapshot, *asked.disk_size_gb, wanted));
  InstanceSpec& spec = wanted.spec;
  spec.cpus = asked.cpus.value_or(instance.spec.cpus);
  spec.memory_mb = asked.memory_mb.value_or(instance.spec.memory_mb);
  spec.devices = instance.spec.devices;
  spec.placed_on = asked.placed_on ? NodeId(*asked.placed_on) : instance.spec.placed_on;
  TRY(NameDisks(wanted));
  auto restored = ReturnTo(context, request, instance, snapshot.instance, std::move(wanted),
                           "instance restored from snapshot " + snapshot.name);
  if (!restored && restored.error().field == "placed_on" && !asked.placed_on)
    restored.error().message += "; the instance is bound to that node, so name another one";
  return restored;
}

Result<RebuiltInstance> UndoRebuild(Context& context, const Request& request,
                                    const Instance& instance) {
  TRY(context.store.nodes.CheckAllKnow(store::kRestoreSchema));
  TRY(CheckMayBeRebuilt(instance));
  const UndoOffer& undo = instance.undo;
  if (undo.instance.empty()) {
    return Fail(Code::kConflict,
                "{} has no rebuild to undo, because no node keeps earlier disks of it",
                instance.spec.name);
  }
  if (!Answers(*context.cluster(), undo.node)) {
    return Fail(Code::kConflict, "the old disks of {} are on node {}, which does not answer",
                instance.spec.name, undo.node);
  }
  const Instance then = TRY(context.store.undos.FindReplaced(undo.instance));
  Instance wanted = AsEarlierGuest(context, instance, then);
  wanted.disks_from = then.uuid;
  wanted.disk_gb = then.disk_gb;
  wanted.devices = then.devices;
  const std::string message = "rebuild undone: the instance gets the disks of " + then.uuid.value;
  Instance with_old_interfaces = wanted;
  TRY(UseInterfacesOf(context, then, with_old_interfaces));
  auto undone = ReturnTo(context, request, instance, then, std::move(with_old_interfaces), message);
  if (undone || undone.error().reason != Reason::kAddressInUse) return undone;
  request.warnings.push_back(fmt::format("{}, so {} keeps its present interfaces",
                                         undone.error().message, instance.spec.name));
  return ReturnTo(context, request, instance, then, std::move(wanted), message);
}

}  // namespace sf::control
