// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/earlier_guest.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "images/image_ref.h"
#include "node/base/number.h"
#include "node/control/images/disk_bases.h"
#include "node/model/lineage.h"
#include "node/model/machine.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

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
  std::optional<DiskSource> source;
  if (snapshot.parts.contains(device))
    source = TRY(ReachableSource(context, snapshot.parts.at(device).uuid));
  if (source && snapshot.bases.contains(device)) {
    const BlobId difference = source->blob;
    source = TRY(ReachableSource(context, snapshot.bases.at(device).uuid));
    if (source) source->difference = difference;
  }
  if (source) return *std::move(source);
  return InField("snapshot", Fail(Code::kConflict, "no available node has {} of snapshot {}",
                                  device, snapshot.name));
}

/// A snapshot has no copy of a CD, and must outlive its image.
Result<DiskSource> SourceOfCd(Context& context, const Request& request, InstanceDisk& disk) {
  if (disk.url.empty()) return DiskSource();
  if (auto source = TRY(ReachableSource(context, disk.blob))) return *std::move(source);
  request.warnings.push_back(
      fmt::format("CD {} is blank, because no available node has its image", disk.device));
  disk.size_gb = std::max<std::int64_t>(disk.size_gb, 1);
  return DiskSource();
}

Result<RestoredFiles> FilesOfSnapshot(Context& context, const Request& request,
                                      const NamedSnapshot& snapshot, const Identity& identity,
                                      WantedInstance& wanted) {
  if (snapshot.state == "initial")
    return Fail(Code::kNotReady, "snapshot {} is still in progress", snapshot.name);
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
  const bool is_clone = std::holds_alternative<NewGuest>(identity);
  if (!is_clone && snapshot.parts.contains(kTpmDevice)) {
    files.tpm = TRY(SourceOfPart(context, snapshot, kTpmDevice)).blob;
  } else if (wanted.spec.windows) {
    request.warnings.push_back(fmt::format(
        "{} gets a new TPM, because {}", wanted.spec.name,
        is_clone ? "it is a clone"
                 : fmt::format("snapshot {} does not have the old one", snapshot.name)));
  }
  return files;
}

/// A snapshot has at least one disk that is no CD.
Result<void> GrowFirstDisk(const NamedSnapshot& snapshot, std::int64_t size_gb,
                           WantedInstance& wanted) {
  const auto position = static_cast<std::size_t>(
      std::ranges::find(wanted.disks, "disk", &InstanceDisk::type) - wanted.disks.begin());
  InstanceDisk& disk = wanted.disks.at(position);
  constexpr auto kUnit = static_cast<std::int64_t>(kGigabyte);
  const std::int64_t bytes = snapshot.parts.at(disk.device).virtual_size;
  if (const std::int64_t least = bytes / kUnit; size_gb < least)
    return WrongField("disk_size", "must be at least {} GB, because a disk cannot shrink", least);
  // A disk of 8.04 GB is shown as 8 GB, so that size keeps it as it is.
  if (size_gb * kUnit < bytes) return {};
  disk.size_gb = size_gb;
  wanted.spec.disks.at(position).size_gb = size_gb;
  wanted.spec.spare_disk_gb = 0;
  return {};
}

}  // namespace

WantedInstance AsEarlierGuest(const Context& context, const Instance& now, const Instance& then) {
  WantedInstance wanted;
  wanted.spec = then.spec;
  wanted.spec.has_agent = then.spec.has_agent && context.gives_agent;
  wanted.disks = then.disks;
  for (InstanceDisk& disk : wanted.disks) disk.artifact = {};  // Its node would fetch that.
  CarryOver(now, wanted);
  return wanted;
}

void ApplyOverrides(const RestoreOverrides& overrides, WantedInstance& wanted) {
  InstanceSpec& spec = wanted.spec;
  spec.cpus = overrides.cpus.value_or(spec.cpus);
  spec.memory_mb = overrides.memory_mb.value_or(spec.memory_mb);
  if (overrides.placed_on) spec.placed_on = NodeId(*overrides.placed_on);
}

void ApplyOverrides(const KeptDisksRestore& asked, WantedInstance& wanted) {
  ApplyOverrides(RestoreOverrides{asked.cpus, asked.memory_mb, {}, {}}, wanted);
  wanted.power_wanted = !asked.stopped;
}

Result<FromSnapshot> UseSnapshot(Context& context, const Request& request,
                                 const NamedSnapshot& snapshot, const Identity& identity,
                                 const RestoreOverrides& overrides, WantedInstance& wanted) {
  RestoredFiles files = TRY(FilesOfSnapshot(context, request, snapshot, identity, wanted));
  if (overrides.disk_size_gb) TRY(GrowFirstDisk(snapshot, *overrides.disk_size_gb, wanted));
  ApplyOverrides(overrides, wanted);
  TRY(NameDisks(wanted));
  return FromSnapshot{snapshot, std::move(files)};
}

}  // namespace sf::control
