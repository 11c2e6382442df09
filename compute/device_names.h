// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf::compute {

enum class Machine { kPc, kQ35, kVirt };
enum class Bus { kVirtio, kScsi, kSata, kUsb, kIde };
enum class DiskType { kDisk, kCdrom };

std::string_view ToString(Machine machine);
std::string_view ToString(Bus bus);
std::string_view ToString(DiskType type);

/// Parses a bus from a user; an empty name means virtio. kInvalid for "ide", which only our own
/// cdroms use, and for "nvme": libvirt 9 supports it only for the host's own devices.
Result<Bus> ParseBus(std::string_view name);

struct DiskRequest {
  Bus bus = Bus::kVirtio;
  DiskType type = DiskType::kDisk;
};

/// The place of a disk in the machine, such as "vda" on virtio.
struct Device {
  std::string name;
  Bus bus = Bus::kVirtio;
  DiskType type = DiskType::kDisk;
  bool operator==(const Device&) const = default;
};

struct DeviceLayout {
  std::vector<Device> disks;  ///< one for each request, in the same order
  std::optional<Device> config_drive;
};

/// Names a machine's disks: the prefix depends on the bus, and the letter on the position. The
/// config drive has position 1 on the bus that the first disk requests. So a typical guest has vda,
/// the config drive vdb, and vdc. These names are part of the HTTP interface.
///
/// kInvalid if there are more disks than letters, or than the four places on the IDE bus.
Result<DeviceLayout> AssignDevices(std::span<const DiskRequest> disks, Machine machine,
                                   bool config_drive);

/// Returns `layout` with the names that Linux gives its disks, if it has a CD: those count only the
/// disks with the same prefix, and the CDs get the letters after them. The order of the disks
/// stays, so the guest notices nothing.
DeviceLayout WithGuestNames(DeviceLayout layout);

}  // namespace sf::compute
