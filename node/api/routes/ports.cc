// SPDX-License-Identifier: Apache-2.0
// /instances/{ref}/ports: ports of an instance that others can reach at the gateway of its
// network, at one address for the whole cluster, or at the address of each node.
#include <algorithm>
#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/types/codec.h"

namespace sf::api::ports {
namespace {

using nlohmann::json;

Result<json> ListOf(Context& api, const Call& call, const Instance& instance) {
  json list = json::array();
  for (const Interface& interface : instance.interfaces) {
    if (interface.published.empty()) continue;
    const auto networks =
        TRY(ListRows(call, api.store.networks, store::NetworkFilter{.uuid = interface.network}));
    std::string gateway;
    for (const Network& network : networks) gateway = network.floating_gateway;
    for (const PublishedPort& port : interface.published) {
      list.push_back(PortView(api, port, gateway));
      list.back().update(
          {{"interface_uuid", interface.uuid.value}, {"network_uuid", interface.network.value}});
    }
  }
  return list;
}

Answer List(Context& api, const Call& call) {
  return FromRows(call, TRY(ListOf(api, call, TRY(instances::Resolve(api, call)))));
}

/// The one in the network that the call names, or else the first that can have a published port.
Result<Interface> Choose(Context& api, const Call& call, const Instance& instance) {
  const auto wanted = TRY(Fields(call.body).NonEmpty("network"));
  for (const Interface& interface : instance.interfaces) {
    const Network network = TRY(api.store.networks.Find(interface.network));
    if (wanted ? *wanted == network.name || *wanted == network.uuid.value
               : network.provide_nat && !interface.ipv4.empty()) {
      return interface;
    }
  }
  if (wanted) {
    return Fail(Code::kNotFound, "network {:.63} not found among those of instance {}", *wanted,
                instance.uuid);
  }
  return Fail(Code::kInvalid, "instance {} has no address in a network with NAT (provide_nat)",
              instance.uuid);
}

template <bool kIsPublic>
Answer Publish(Context& api, const Call& call) {
  const Instance instance = TRY(instances::Resolve(api, call));
  const PublishedPort port = TRY(ReadPort(call, kIsPublic));
  const Interface interface = TRY(Choose(api, call, instance));
  TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  TRY(api.store.interfaces.Publish(interface.uuid, port, api.publish_address.has_value()));
  api.wake(api.cluster()->role.holder);
  for (const json& each : TRY(ListOf(api, call, TRY(api.store.instances.Find(instance.uuid))))) {
    if (each["port"] == port.port && each["interface_uuid"] == interface.uuid.value)
      return Json(each);
  }
  return Fail(Code::kConflict, "port {} was closed at the same time", port.port);
}

Answer Unpublish(Context& api, const Call& call) {
  const Instance instance = TRY(instances::Resolve(api, call));
  const auto port = ToNumber<int>(call.names.at(1));
  for (const Interface& interface : instance.interfaces) {
    const auto& all = interface.published;
    if (!port || std::ranges::find(all, *port, &PublishedPort::port) == all.end()) continue;
    TRY(api.store.interfaces.Unpublish(interface.uuid, *port));
    api.wake(api.cluster()->role.holder);
    return Json(nullptr);
  }
  return Fail(Code::kNotFound, "published port {:.10} of instance {} not found", call.names.at(1),
              instance.uuid);
}

}  // namespace

std::vector<PublicAddress> PublicAddresses(Context& api) {
  std::vector<PublicAddress> addresses;
  const auto rows = api.rows.Read().picture;
  for (const NodeRecord& node : rows->nodes) {
    if (!node.public_ip.empty()) addresses.push_back({node.name.value, node.public_ip});
  }
  return addresses;
}

// The bodies of POST …/ports must keep their fields: see about_frozen_schemas in openapi.json.
Result<PublishedPort> ReadPort(const Call& call, bool is_public) {
  PublishedPort port = TRY(ReadRequest<PortCreate>(call.body)).published();
  if (port.is_public && !is_public) return WrongField("public", "needs the route …/public-ports");
  port.is_public = is_public;
  return port;
}

json PortView(Context& api, const PublishedPort& port, const std::string& gateway) {
  json view = ToApi(port);
  view["address"] = api.publish_address ? ToString(*api.publish_address) : gateway;
  if (!port.is_public) return view;
  const auto addresses = PublicAddresses(api);
  view["public_addresses"] = ToApi(addresses);
  if (!addresses.empty()) view["address"] = addresses.front().address;
  return view;
}

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/instances/{ref}/ports", List});
  table.push_back(Delegable({"POST", "/instances/{ref}/ports", Publish<false>}));
  table.push_back(Delegable({"POST", "/instances/{ref}/public-ports", Publish<true>}));
  table.push_back(Delegable({"DELETE", "/instances/{ref}/ports/{port}", Unpublish}));
}

}  // namespace sf::api::ports
