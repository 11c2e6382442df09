// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/restart_wish.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "node/base/number.h"
#include "node/model/machine.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

Result<std::uint64_t> BytesOfImage(Context& context, const InstanceDisk& disk) {
  if (disk.blob.empty()) return 0;
  const auto found = TRY(context.store.blobs.List({.uuid = disk.blob}));
  return found.empty() ? 0 : static_cast<std::uint64_t>(found[0].blob.virtual_size);
}

std::uint64_t InBytes(std::int64_t gb) { return static_cast<std::uint64_t>(gb) * kGigabyte; }

/// `spare_gb` is as in a request, and `old` tells what that means for its image.
std::uint64_t BytesAskedFor(const Instance& old, std::size_t position, const DiskSpec& disk,
                            std::int64_t spare_gb, std::uint64_t image_bytes) {
  if (disk.size_gb > 0) return InBytes(*disk.size_gb);
  return image_bytes + (position == 0 ? InBytes(old.spec.SpareGbFor(spare_gb)) : 0);
}

std::int64_t CountedGb(std::uint64_t bytes) { return DiskGb(InstanceDisk(), bytes); }

std::unexpected<Error> CannotShrink(const Instance& old, const InstanceSpec& wanted,
                                    std::size_t position, std::uint64_t bytes,
                                    std::uint64_t image_bytes) {
  const bool has_spare = position == 0 && wanted.disks[0].size_gb.value_or(0) == 0;
  const std::uint64_t gb = bytes / kGigabyte;
  return InField(
      has_spare ? "spare_disk" : fmt::format("disk[{}].size", position),
      Fail(Code::kInvalid, "disk {} of {} has {} GB, and a disk cannot shrink; write {}: {}",
           old.disks[position].device, old.spec.name, gb, has_spare ? "spare_disk" : "size",
           has_spare ? gb - std::min(gb, image_bytes / kGigabyte) : gb));
}

/// The disks keep their way of naming, so that an added one has the name that its guest gives it.
Result<void> NameDisksLike(const Instance& old, RestartWish& wish) {
  WantedInstance probe = old;
  const bool is_named_as_in_guest = !TRY(NameDisksAsInGuest(probe));
  probe.spec.devices = wish.devices;
  probe.spec.disks = wish.disk_specs;
  probe.disks = wish.disks;
  TRY(NameDisks(probe));
  if (is_named_as_in_guest) TRY(NameDisksAsInGuest(probe));
  wish.disks = std::move(probe.disks);
  return {};
}

}  // namespace

bool IsForRestart(const Difference& difference) {
  constexpr auto kFields = std::to_array<std::string_view>(
      {"name", "cpus", "memory", "devices", "disk", "spare_disk", "network", "placed_on"});
  return std::ranges::contains(kFields, difference.field);
}

// A restore may have made the disk larger than its request says.
Result<std::uint64_t> BytesOfDisk(Context& context, const Instance& instance,
                                  std::size_t position) {
  const InstanceDisk& disk = instance.disks.at(position);
  const InstanceSpec& spec = instance.spec;
  const std::uint64_t image_bytes = TRY(BytesOfImage(context, disk));
  return std::max(InBytes(disk.size_gb), BytesAskedFor(instance, position, spec.disks.at(position),
                                                       spec.spare_disk_gb, image_bytes));
}

Result<RestartWish> WishFor(Context& context, const Instance& old, const InstanceSpec& wanted) {
  RestartWish wish{.name = wanted.name,
                   .cpus = wanted.cpus,
                   .memory_mb = wanted.memory_mb,
                   .devices = wanted.devices,
                   .placed_on = wanted.placed_on,
                   .spare_disk_gb = wanted.spare_disk_gb,
                   .disk_specs = old.spec.disks,
                   .disks = old.disks,
                   .disk_bytes = std::vector<std::uint64_t>(wanted.disks.size()),
                   .former_disks = old.disks.size(),
                   .disk_gb = DiskTotalGb(old)};
  for (std::size_t i = 0; i < old.disks.size(); ++i) {
    const DiskSpec& asked = wanted.disks.at(i);
    if (old.disks[i].type == "cdrom") continue;
    const std::uint64_t image_bytes = TRY(BytesOfImage(context, old.disks[i]));
    const std::uint64_t bytes = BytesAskedFor(old, i, asked, wanted.spare_disk_gb, image_bytes);
    wish.disk_specs[i].size_gb = asked.size_gb;
    if (bytes == BytesAskedFor(old, i, old.spec.disks[i], old.spec.spare_disk_gb, image_bytes))
      continue;
    const std::uint64_t present = TRY(BytesOfDisk(context, old, i));
    if (bytes / kGigabyte < present / kGigabyte)
      return CannotShrink(old, wanted, i, present, image_bytes);
    if (bytes / kGigabyte == present / kGigabyte) continue;
    wish.disks[i].size_gb = asked.size_gb.value_or(0);
    wish.disk_bytes[i] = bytes;
    wish.disk_gb += CountedGb(bytes) - CountedGb(present);
  }
  for (std::size_t i = old.disks.size(); i < wanted.disks.size(); ++i) {
    wish.disk_specs.push_back(wanted.disks[i]);
    InstanceDisk& added = wish.disks.emplace_back();
    added.type = "disk";
    added.size_gb = wanted.disks[i].size_gb.value_or(0);
    wish.disk_bytes[i] = InBytes(added.size_gb);
    wish.disk_gb += added.size_gb;
  }
  TRY(NameDisksLike(old, wish));
  return wish;
}

bool GrowsDisks(const RestartWish& wish) {
  return std::ranges::any_of(wish.disk_bytes, [](std::uint64_t bytes) { return bytes > 0; });
}

}  // namespace sf::control
