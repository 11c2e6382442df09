// SPDX-License-Identifier: Apache-2.0
// /devices lists the PCI devices that nodes offer, and the instances that have them.
#include <algorithm>
#include <vector>

#include "node/api/resources.h"
#include "node/types/codec.h"
#include "node/types/device.h"
#include "node/types/endpoints/nodes.h"

namespace sf::api::devices {
namespace {

DeviceView ViewOf(const PciDevice& device, const NodeId& node, const Caller& caller) {
  DeviceView view;
  view.model = device.functions.front().model;
  view.node = node.value;
  for (const PciFunction& function : device.functions) view.slots.push_back(function.slot);
  if (!device.name.empty()) view.name = device.name;
  if (!device.serial.empty() && caller.IsAdmin()) view.serial = device.serial;
  if (!device.problem.empty()) {
    view.state = DeviceState::kUnusable;
    view.problem = device.problem;
  }
  return view;
}

std::vector<DeviceView> DevicesOf(const NodeRecord& node, const Call& call) {
  const std::vector<PciDevice>& present = node.hardware.devices;
  std::vector<DeviceView> views;
  views.reserve(present.size());
  for (const PciDevice& device : present) views.push_back(ViewOf(device, node.name, call.caller));
  for (const Instance* const instance :
       call.rows.picture->List(store::InstanceFilter{.node = node.name})) {
    if (!TakesRoom(*instance)) continue;
    for (const PciDevice& held : instance->devices.list) {
      const auto mark = [&](DeviceView& view, DeviceState state) {
        if (view.state == DeviceState::kFree) view.state = state;
        if (call.caller.Owns(instance->spec.name_space)) view.instance_uuid = instance->uuid.value;
      };
      bool is_there = false;
      for (std::size_t i = 0; i < present.size(); ++i) {
        is_there = is_there || IsSameDevice(held, present[i]);
        if (MayOverlap(held, present[i])) mark(views[i], DeviceState::kTaken);
      }
      if (!is_there)
        mark(views.emplace_back(ViewOf(held, node.name, call.caller)), DeviceState::kGone);
    }
  }
  return views;
}

Result<std::vector<DeviceView>> List(Context& /*api*/, const Call& call) {
  std::vector<DeviceView> all;
  for (const NodeRecord& node : call.rows.picture->nodes)
    std::ranges::move(DevicesOf(node, call), std::back_inserter(all));
  return all;
}

}  // namespace

void AddRoutes(RouteTable& table) { table.Add(endpoints::kListDevices, List); }

}  // namespace sf::api::devices
