// SPDX-License-Identifier: Apache-2.0
// /interfaces: the NICs of instances by UUID, with their floating addresses and metadata.
#include "node/types/endpoints/interfaces.h"
#include "node/api/resources.h"
#include "node/control/networks/interfaces.h"
#include "node/control/networks/ways_in.h"

namespace sf::api::interfaces {
namespace {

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
  const auto ports = TRY(ParseOpenPorts(request.ports, "ports"));
  const auto from = TRY(ParseSources(request.from, "from"));
  const Interface interface = TRY(Resolve(api, call));
  const auto read = [&](store::Store& store) -> Result<nlohmann::json> {
    TRY(store.interfaces.LockAll(interface.instance));
    const Interface current = TRY(store.interfaces.Find(interface.uuid));
    if (current.floating.empty()) return nlohmann::json();
    const nlohmann::json shown = ToApi(View(current));
    return ToApi(FloatRequest{shown.at("open_ports"), shown.value("from", nlohmann::json())});
  };
  const Interface floated = TRY(
      IfExpected(api.control, call, {"the floating address", read}, [&](control::Context& context) {
        return control::FloatInterface(context, interface, ports, from);
      }));
  control::WarnOfSources(api.control, floated.instance, call.warnings);
  return {};
}

Result<void> Defloat(Context& api, const Call& call) {
  const Interface interface = TRY(Resolve(api, call));
  TRY(control::DefloatInterface(api.control, interface.uuid));
  control::WarnIfGroupFloats(api.control, interface, call.warnings);
  return {};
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
  AllowExpect(table, endpoints::kFloatInterface);
}

}  // namespace sf::api::interfaces
