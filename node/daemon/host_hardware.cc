// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/host_hardware.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <vector>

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
  for (const net::LanBridge& bridge :
       net::ReadLanBridges().value_or(std::vector<net::LanBridge>())) {
    if (!CheckBridgeName(bridge.name)) continue;
    hardware.bridges[bridge.name] = bridge.problem;
    for (const IpAddress address : bridge.addresses)
      hardware.bridge_addresses[bridge.name].push_back(ToString(address));
  }
  return hardware;
}

}  // namespace sf
