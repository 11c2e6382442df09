// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf {

struct PciFunction {
  std::string slot;   ///< It has the form "0000:01:00.0".
  std::string model;  ///< It names the vendor and the product, as in "10de:2684".

  bool operator==(const PciFunction&) const = default;
};

/// A device is an IOMMU group without its bridges, or a graphics card with its sound. A guest gets
/// all of its functions or none.
struct PciDevice {
  std::vector<PciFunction> functions;  ///< They are sorted by slot. There is at least one.
  std::string name = {};               ///< It is for people, and may be empty.
  std::string serial = {};
  /// This is true if the device has no serial number, or shares it with another device of its host.
  bool is_known_by_slot = true;
  /// Its registers and memory take this much of a guest's address space.
  std::int64_t memory_mb = 0;
  std::string problem = {};  ///< This says why no guest can get it. It is empty if one can.

  /// Returns a text such as "10de:2684 in slot 0000:01:00.0".
  std::string Title() const;
};

void ListFields(PciFunction& function, auto field) {
  field("slot", function.slot);
  field("model", function.model);
}

void ListFields(PciDevice& device, auto field) {
  field("functions", device.functions);
  field("name", device.name);
  field("serial", device.serial);
  field("is_known_by_slot", device.is_known_by_slot);
  field("memory_mb", device.memory_mb);
  field("problem", device.problem);
}

/// Reads a vendor and a product as people copy them: "10DE:2684", "[10de:2684]" or
/// "0x10de:0x2684". Returns the form of PciFunction::model.
std::optional<std::string> ReadPciModel(std::string_view text);

/// Returns whether `present` is the card that `former` was, perhaps before a reboot. A card with a
/// serial number of its own may have moved to another slot.
bool IsSameDevice(const PciDevice& former, const PciDevice& present);

/// Returns whether `present` may have a function of `former`, as when a group has lost or gained a
/// function.
bool MayOverlap(const PciDevice& former, const PciDevice& present);

/// Finds `former` among the `present` devices of its host. kConflict says why it cannot be used.
Result<PciDevice> FindDevice(const PciDevice& former, const std::vector<PciDevice>& present);

/// Chooses among the `devices`, in their order, so that each of the `models` has a function of its
/// own. A card and its sound are thus one device. Returns nothing if the devices do not suffice.
std::optional<std::vector<PciDevice>> ChooseDevices(const std::vector<std::string>& models,
                                                    const std::vector<PciDevice>& devices);

}  // namespace sf
