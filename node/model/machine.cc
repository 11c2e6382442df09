// SPDX-License-Identifier: Apache-2.0
#include "node/model/machine.h"

#include <cstddef>
#include <vector>

#include "compute/platform.h"
#include "node/types/codec.h"

namespace sf {

compute::Machine MachineOf(const InstanceSpec& spec) {
  return compute::PlatformOf(spec.architecture).MachineFor(spec.needs_pci_express());
}

Result<compute::DeviceLayout> LayoutOf(const Instance& instance) {
  const InstanceSpec& spec = instance.spec;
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

Result<void> NameDisks(Instance& instance) {
  const compute::DeviceLayout layout = TRY(LayoutOf(instance));
  for (std::size_t i = 0; i < layout.disks.size(); ++i) {
    instance.disks[i].device = layout.disks[i].name;
    instance.disks[i].bus = ToString(layout.disks[i].bus);
  }
  return {};
}

}  // namespace sf
