// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"

namespace sf {

enum class DeviceState : std::uint8_t { kFree, kTaken, kUnusable, kGone };

constexpr auto NamesOf(DeviceState /*any*/) {
  return std::to_array<Named<DeviceState>>({{DeviceState::kFree, "free"},
                                            {DeviceState::kTaken, "taken"},
                                            {DeviceState::kUnusable, "unusable"},
                                            {DeviceState::kGone, "gone"}});
}

/// Describes a PCI device of a node, which consists of all functions of one IOMMU group.
struct DeviceView {
  static constexpr std::string_view kSchema = "Device";
  static constexpr std::string_view kExample =
      R"({"model": "10de:2684", "name": "NVIDIA Corporation AD102 [GeForce RTX 4090]",
          "node": "n1", "slots": ["0000:01:00.0", "0000:01:00.1"], "state": "free"})";

  std::string model;
  std::optional<std::string> name;
  std::string node;
  std::vector<std::string> slots;
  std::optional<std::string> serial;
  DeviceState state = DeviceState::kFree;
  std::optional<std::string> problem;
  std::optional<std::string> instance_uuid;
};

void ListApiFields(DeviceView& device, auto field) {
  field("model", device.model, {.about = "Its vendor and product ID, as used in requests"});
  field("name", device.name,
        {.about = "A human-readable name, if its node has the pci.ids package"});
  field("node", device.node, {});
  field("slots", device.slots, {.about = "The PCI addresses of all its functions"});
  field("serial", device.serial, {.about = "Only for administrators"});
  field("state", device.state,
        {.about = "gone: assigned to an instance, but no longer present on its node"});
  field("problem", device.problem, {.about = "Why it is unusable"});
  field("instance_uuid", device.instance_uuid,
        {.about = "The instance that uses it, if visible to you"});
}

}  // namespace sf
