// SPDX-License-Identifier: Apache-2.0
// /interfaces: the NICs of instances by UUID, with their floating addresses and metadata.
#include "node/api/resources.h"

namespace sf::api::interfaces {
namespace {

/// Which ports are to be open at the floating address: an empty list means all, and nothing means
/// as before.
Result<std::optional<std::vector<int>>> ReadPorts(const nlohmann::json& body) {
  const nlohmann::json* const given = Fields(body).Any("ports");
  if (given == nullptr) return std::optional<std::vector<int>>();
  std::vector<int> ports;
  if (*given == "all") return std::optional(ports);
  bool good = given->is_array() && !given->empty() && given->size() <= kMaxPorts;
  for (const nlohmann::json& each : good ? *given : nlohmann::json::array()) {
    const std::int64_t port = ReadWholeNumber(each).value_or(0);
    good = good && port >= 1 && port <= kLastPort;
    ports.push_back(static_cast<int>(port));
  }
  if (good) return std::optional(std::move(ports));
  return Fail(Code::kInvalid, "ports is neither a list of 1 to {} port numbers nor \"all\"",
              kMaxPorts);
}

/// Also kNotFound for an interface in a network of others, so that nobody learns of it.
Result<Interface> Resolve(Context& api, const Call& call) {
  const InterfaceId id(call.names.at(0));
  const auto found = TRY(ListRows(call, api.store.interfaces, store::InterfaceFilter{.uuid = id}));
  for (const Interface& interface : found) {
    const store::NetworkFilter of{.uuid = interface.network};
    for (const Network& network : TRY(ListRows(call, api.store.networks, of))) {
      if (call.caller.Owns(network.name_space)) return interface;
    }
  }
  return Fail(Code::kNotFound, "interface {} not found", id);
}

Answer Show(Context& api, const Call& call) {
  return FromRows(call, View(TRY(Resolve(api, call))));
}

Answer Changed(Context& api) {
  api.wake(api.cluster()->role.holder);  // that node routes the address
  return Json(nullptr);
}

Answer Float(Context& api, const Call& call) {
  const auto ports = TRY(ReadPorts(call.body));
  const InterfaceId interface = TRY(Resolve(api, call)).uuid;
  // Older releases would open all ports.
  if (ports && !ports->empty()) TRY(api.store.nodes.CheckAllKnow(store::kSharingSchema));
  TRY(api.store.interfaces.Float(interface, ports));
  return Changed(api);
}

Answer Defloat(Context& api, const Call& call) {
  TRY(api.store.interfaces.Defloat(TRY(Resolve(api, call)).uuid));
  return Changed(api);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{found.uuid.value, found.metadata};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/interfaces/{uuid}", Show});
  table.push_back(Delegable({"POST", "/interfaces/{uuid}/float", Float}));
  table.push_back(Delegable({"POST", "/interfaces/{uuid}/defloat", Defloat}));
  AddMetadataRoutes(table, "/interfaces/{uuid}", store::kInterfaceMetadata, FindMetadata);
}

}  // namespace sf::api::interfaces
