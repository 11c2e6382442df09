// SPDX-License-Identifier: Apache-2.0
// /instances/{ref}/ports: ports of an instance that others can reach at the gateway of its
// network, or at one address for the whole cluster.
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
    std::string address = api.publish_address ? ToString(*api.publish_address) : "";
    const store::NetworkFilter of{.uuid = interface.network};
    for (const Network& network : TRY(ListRows(call, api.store.networks, of))) {
      if (address.empty()) address = network.floating_gateway;
    }
    for (const auto& [port, to] : interface.published) {
      list.push_back({{"address", address},
                      {"port", port},
                      {"to", to},
                      {"interface_uuid", interface.uuid.value},
                      {"network_uuid", interface.network.value}});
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

Answer Publish(Context& api, const Call& call) {
  const Instance instance = TRY(instances::Resolve(api, call));
  const PublishedPort port = TRY(ReadRequest<PortCreate>(call.body)).published();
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

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/instances/{ref}/ports", List});
  table.push_back({"POST", "/instances/{ref}/ports", Publish});
  table.push_back({"DELETE", "/instances/{ref}/ports/{port}", Unpublish});
}

}  // namespace sf::api::ports
