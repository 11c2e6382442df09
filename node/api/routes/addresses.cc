// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/addresses.h"

namespace sf::api {
namespace {

std::vector<std::string> UserOf(const Network& network) { return {"network", network.uuid.value}; }
std::vector<std::string> UserOf(const Interface& interface) {
  return {"instance", interface.instance.value};
}

/// The addresses that no instance can have.
void AddFixed(const Network& network, std::vector<AddressView>& list) {
  const Netblock& block = network.netblock;
  const bool floating = network.uuid == kFloatingNetwork;
  list.push_back({ToString(block.network()), "network", UserOf(network), "the network address"});
  list.push_back({ToString(network.lan ? network.lan->router : block.gateway()), "gateway",
                  UserOf(network), floating ? "reserved for an outside router" : "the router"});
  list.push_back(
      {ToString(block.broadcast()), "broadcast", UserOf(network), "the broadcast address"});
  if (network.lan) {
    list.push_back({ToString(network.lan->service_address()), "network", UserOf(network),
                    "the source of sf ssh and health checks"});
  }
}

void AddOutside(const Network& network, std::vector<AddressView>& list) {
  if (!network.floating_gateway.empty()) {
    list.push_back({network.floating_gateway, "floating", UserOf(network),
                    "the source address of its outgoing traffic"});
  }
  for (const std::string& address : network.routed) {
    list.push_back({address, "routed", UserOf(network), "routed to the network, without NAT"});
  }
}

}  // namespace

std::vector<AddressView> AddressesOf(const Network& network, const std::vector<Network>& networks,
                                     const std::vector<Interface>& interfaces) {
  std::vector<AddressView> list;
  if (network.state == NetworkState::kDeleted) return list;
  AddFixed(network, list);
  for (const Interface& each : interfaces) {
    if (each.network != network.uuid || each.ipv4.empty()) continue;
    list.push_back({each.ipv4, "instance", UserOf(each), fmt::format("interface {}", each.uuid)});
  }
  for (const Network& each : networks) AddOutside(each, list);
  for (const Interface& each : interfaces) {
    if (each.floating.empty()) continue;
    list.push_back(
        {each.floating, "floating", UserOf(each), fmt::format("forwards to {}", each.ipv4)});
  }
  return list;
}

}  // namespace sf::api
