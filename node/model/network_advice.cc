// SPDX-License-Identifier: Apache-2.0
#include "node/model/network_advice.h"

#include <algorithm>

#include "node/base/reference.h"
#include "node/base/text.h"

namespace sf {
namespace {

/// Until the instance is built, only the name of an image shows that it is an ISO.
bool HasCd(const Instance& instance) {
  const auto is_iso = [](const DiskSpec& disk) {
    return Lowered(disk.base.value_or("")).ends_with(".iso");
  };
  return std::ranges::contains(instance.disks, "cdrom", &InstanceDisk::type) ||
         std::ranges::any_of(instance.spec.disks, is_iso);
}

}  // namespace

std::string WarningAboutLanDhcp(const Instance& instance, const Interface& interface,
                                const Network& network) {
  if (!network.lan || network.any_address || interface.ipv4.empty()) return "";
  if (instance.spec.has_config_drive() && !HasCd(instance)) return "";
  return fmt::format(
      "{0} will be cut off from the LAN if it leases an address other than {1}: use a network with "
      "--any-address, or reserve {1} for {2} in the LAN's DHCP server; sf ssh needs that "
      "reservation in either case",
      instance.spec.name, interface.ipv4, interface.mac);
}

// Without these files, cloud-init reads the drive and writes the network settings again. Its other
// steps keep their marks, so host keys stay and the user data does not run twice. Only a new QEMU
// opens the new drive.
std::string HowToRenewNetworkSettings(const InstanceSpec& spec) {
  if (!spec.has_config_drive()) return "change the network settings in the guest";
  return fmt::format(
      "if it is running and has cloud-init, run: sf instance execute {0} '{1}' && sf instance stop "
      "{0} && sf instance start {0}",
      ReferenceTo(spec.name_space.value, spec.name), kForgetCloudInitCache);
}

}  // namespace sf
