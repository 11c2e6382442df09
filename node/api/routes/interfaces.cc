// SPDX-License-Identifier: Apache-2.0
// /interfaces: the NICs of instances by UUID, with their floating addresses and metadata.
#include "node/types/endpoints/interfaces.h"
#include "node/api/resources.h"
#include "node/control/networks/interfaces.h"
#include "node/control/networks/port_requests.h"

namespace sf::api::interfaces {
namespace {

/// Which ports are to be open at the floating address: an empty list means all, and nothing means
/// as before.
Result<std::optional<std::vector<int>>> ReadPorts(const nlohmann::json& given) {
  if (given.is_null()) return std::optional<std::vector<int>>();
  std::vector<int> ports;
  if (given == "all") return std::optional(ports);
  bool good = given.is_array() && !given.empty() && given.size() <= kMaxPorts;
  for (const nlohmann::json& each : good ? given : nlohmann::json::array()) {
    const std::int64_t port = ReadWholeNumber(each).value_or(0);
    good = good && port >= 1 && port <= kLastPort;
    ports.push_back(static_cast<int>(port));
  }
  if (good) return std::optional(std::move(ports));
  return Fail(Code::kInvalid, "ports must be a list of 1 to {} port numbers, or \"all\"",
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

Result<InterfaceView> Show(Context& api, const Call& call) { return View(TRY(Resolve(api, call))); }

Result<void> Float(Context& api, const Call& call, const FloatRequest& request) {
  const auto ports = TRY(ReadPorts(request.ports));
  const auto from = TRY(ParseSources(request.from, "from"));
  const InterfaceId id = TRY(Resolve(api, call)).uuid;
  const Interface floated = TRY(control::FloatInterface(api.control, id, ports, from));
  control::WarnOfSources(api.control, floated.instance, call.warnings);
  return {};
}

Result<void> Defloat(Context& api, const Call& call) {
  return control::DefloatInterface(api.control, TRY(Resolve(api, call)).uuid);
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{store::kInterfaceMetadata, found.uuid.value, found.metadata};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kGetInterface, Show);
  table.AddDelegable(endpoints::kFloatInterface, Float);
  table.AddDelegable(endpoints::kDefloatInterface, Defloat);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kInterfaceMetadata);
}

}  // namespace sf::api::interfaces
