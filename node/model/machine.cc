// SPDX-License-Identifier: Apache-2.0
#include "node/model/machine.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "compute/platform.h"
#include "node/types/codec.h"

namespace sf {
namespace {

Result<compute::DeviceLayout> LayoutByPosition(const WantedInstance& instance) {
  const InstanceSpec& spec = instance.spec;
  if (instance.disks.size() != spec.disks.size())
    return Fail(Code::kCorrupt, "the record of instance {} lacks its disks", spec.name);
  std::vector<compute::DiskRequest> requests;
  for (std::size_t i = 0; i < spec.disks.size(); ++i) {
    const auto bus = compute::ParseBus(spec.disks[i].bus.value_or(""));
    if (!bus) return Blame(fmt::format("disk[{}].bus", i), bus.error());
    const bool is_cd = instance.disks[i].type == "cdrom";
    requests.push_back({*bus, is_cd ? compute::DiskType::kCdrom : compute::DiskType::kDisk});
  }
  auto layout = compute::AssignDevices(requests, MachineOf(spec), spec.has_config_drive());
  if (!layout) return InField("disk", std::unexpected(layout.error()));
  return layout;
}

bool HasNamesOf(const compute::DeviceLayout& layout, const WantedInstance& instance) {
  return std::ranges::equal(layout.disks, instance.disks, {}, &compute::Device::name,
                            &InstanceDisk::device);
}

void UseNamesOf(const compute::DeviceLayout& layout, WantedInstance& instance) {
  for (std::size_t i = 0; i < layout.disks.size(); ++i) {
    instance.disks[i].device = layout.disks[i].name;
    instance.disks[i].bus = ToString(layout.disks[i].bus);
  }
}

}  // namespace

compute::Machine MachineOf(const InstanceSpec& spec) {
  return compute::PlatformOf(spec.architecture).MachineFor(spec.needs_pci_express());
}

Result<compute::DeviceLayout> LayoutOf(const WantedInstance& instance) {
  const compute::DeviceLayout by_position = TRY(LayoutByPosition(instance));
  const compute::DeviceLayout as_in_guest = compute::WithGuestNames(by_position);
  return HasNamesOf(as_in_guest, instance) ? as_in_guest : by_position;
}

Result<void> NameDisks(WantedInstance& instance) {
  UseNamesOf(TRY(LayoutOf(instance)), instance);
  return {};
}

Result<bool> NameDisksAsInGuest(WantedInstance& instance) {
  const compute::DeviceLayout layout = compute::WithGuestNames(TRY(LayoutByPosition(instance)));
  if (HasNamesOf(layout, instance)) return false;
  UseNamesOf(layout, instance);
  return true;
}

}  // namespace sf
