// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/host_hardware.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "compute/domain_xml.h"
#include "compute/tpm.h"
#include "net/lan_bridges.h"
#include "node/model/lan.h"

namespace sf {

HostHardware::HostHardware(const Templates& templates, Architecture architecture)
    : architecture_(architecture),
      lack_for_devices_(compute::LackForDevices(templates)),
      lack_for_windows_(compute::LackForWindows(templates)) {}

Hardware HostHardware::Describe(double ram_ratio) const {
  Hardware hardware{.architecture = architecture_,
                    .devices = pci_.List(),
                    .windows_problem = compute::HasTpmEmulator()
                                           ? lack_for_windows_
                                           : "swtpm and swtpm-tools are not installed",
                    .memory_percent = std::llround(std::max(ram_ratio, 1.0) * 100),
                    .cpus = ::sysconf(_SC_NPROCESSORS_ONLN)};
  for (PciDevice& device : hardware.devices) {
    if (device.problem.empty()) device.problem = lack_for_devices_;
  }
  if (auto bridges = net::ReadLanBridges()) hardware.bridges = *std::move(bridges);
  std::erase_if(hardware.bridges, [](const auto& one) { return !CheckBridgeName(one.first); });
  return hardware;
}

}  // namespace sf
