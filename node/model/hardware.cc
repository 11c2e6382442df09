// SPDX-License-Identifier: Apache-2.0
#include "node/model/hardware.h"

#include <algorithm>

#include "node/base/fields.h"
#include "node/base/json_text.h"

namespace sf {
namespace {

using nlohmann::json;

/// The names of devices come from a file that need not be UTF-8.
std::string AsText(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

Result<std::vector<PciDevice>> ReadDevices(const json& list) {
  auto devices = TRY(Decoded<std::vector<PciDevice>>(list, "the stored devices"));
  std::erase_if(devices, [](const PciDevice& device) { return device.functions.empty(); });
  return devices;
}

}  // namespace

std::int64_t Hardware::SurchargeFor(std::int64_t memory_mb) const {
  return memory_mb * std::max<std::int64_t>(memory_percent - 100, 0) / 100;
}

std::string Hardware::LacksBridge(const std::string& name) const {
  const auto found = bridges.find(name);
  if (found == bridges.end()) return "has no bridge " + name;
  if (found->second.empty()) return "";
  return fmt::format("cannot use the bridge {}, because {}", name, found->second);
}

std::vector<PciDevice> FreeDevices(const NodeId& node, const Hardware& hardware,
                                   const std::vector<DeviceHolder>& holders) {
  std::vector<PciDevice> free = hardware.devices;
  for (const DeviceHolder& holder : holders) {
    if (holder.node != node) continue;
    for (const PciDevice& held : holder.devices.list)
      std::erase_if(free, [&held](const PciDevice& device) { return MayOverlap(held, device); });
  }
  return free;
}

std::string ToString(const Hardware& hardware) {
  return AsText({{"architecture", ToString(hardware.architecture)},
                 {"devices", Encoded(hardware.devices)},
                 {"bridges", hardware.bridges},
                 {"bridge_addresses", hardware.bridge_addresses},
                 {"windows_problem", hardware.windows_problem},
                 {"memory_percent", hardware.memory_percent},
                 {"cpus", hardware.cpus}});
}

Result<void> FromText(std::string_view text, Hardware& hardware) {
  const json stored = json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!stored.is_object()) return {};
  hardware.devices = TRY(ReadDevices(stored.value("devices", json::array())));
  hardware.architecture =
      ReadArchitecture(TextAt(stored, "architecture")).value_or(Architecture::kAmd64);
  const json bridges = stored.value("bridges", json::object());
  for (const auto& bridge : bridges.items())
    TRY(DecodeInto(bridge.value(), hardware.bridges[bridge.key()], "bridges"));
  const json addresses = stored.value("bridge_addresses", json::object());
  for (const auto& bridge : addresses.items())
    TRY(DecodeInto(bridge.value(), hardware.bridge_addresses[bridge.key()], "bridge_addresses"));
  hardware.windows_problem = TextAt(stored, "windows_problem");
  TRY(DecodeInto(stored.value("cpus", json(0U)), hardware.cpus, "cpus"));
  return DecodeInto(stored.value("memory_percent", json(100U)), hardware.memory_percent,
                    "memory_percent");
}

std::string ToString(const HeldDevices& devices) {
  return devices.list.empty() ? "" : AsText(Encoded(devices.list));
}

Result<void> FromText(std::string_view text, HeldDevices& devices) {
  if (text.empty()) return {};
  devices.list = TRY(ReadDevices(json::parse(text, nullptr, /*allow_exceptions=*/false)));
  return {};
}

}  // namespace sf
