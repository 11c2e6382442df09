// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/lan_guests.h"

#include <map>

#include "node/base/port_ranges.h"
#include "node/model/namespace.h"

namespace sf::reconcile {

net::LanGuests LanGuestsIn(const store::Picture& rows, const net::MeshSettings& settings) {
  std::map<NetworkId, std::string> bridges;
  for (const auto& [id, network] : rows.networks) {
    if (network->lan) bridges[id] = network->lan->bridge;
  }
  net::LanGuests guests;
  if (bridges.empty()) return guests;
  for (const auto& [id, instance] : rows.instances) {
    if (instance->spec.name_space == kSystemNamespace) continue;
    for (const Interface& interface : instance->interfaces) {
      if (!bridges.contains(interface.network)) continue;
      guests.macs.insert(interface.mac);
      guests.bridges.insert(bridges.at(interface.network));
      if (!interface.ipv4.empty()) guests.addresses.insert(interface.ipv4);
    }
  }
  if (guests.macs.empty()) return guests;

  for (const NodeRecord& node : rows.nodes) {
    guests.nodes4.insert(node.ip);
    guests.nodes4.insert_range(node.addresses4);
    guests.nodes6.insert_range(node.addresses6);
  }
  // Nodes list it among their addresses, but it leads only to published ports.
  if (settings.publish_address) guests.nodes4.erase(ToString(*settings.publish_address));
  guests.public_ports = PortRanges::Parse(rows.cluster.public_ports).value_or(PortRanges()).Text();
  return guests;
}

}  // namespace sf::reconcile
