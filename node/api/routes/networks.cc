// SPDX-License-Identifier: Apache-2.0
// /networks: a network is a row, and every node joins its mesh by itself.
#include <algorithm>
#include <vector>

#include "node/api/resources.h"
#include "node/api/routes/addresses.h"
#include "node/base/json_text.h"
#include "node/base/uuid.h"
#include "node/control/networks/network_request.h"
#include "node/control/networks/networks.h"
#include "node/types/codec.h"

namespace sf::api::networks {
namespace {

using nlohmann::json;

Answer Create(Context& api, const Call& call) {
  return Json(View(TRY(control::CreateNetwork(api.control, call.ToRequest()))));
}

Answer List(Context& api, const Call& call) {
  store::NetworkFilter filter;
  filter.with_deleted = TRY(Fields(call.body).Flag("all", false));
  filter.name_space = TRY(ListedNamespace(call));
  return AnswerWithAll(call, api.store.networks, filter);
}

/// The caller's network {ref}, a UUID or a name. Of several with one name, those in state
/// `preferred` count. Also kNotFound for a network of others, so that nobody learns of it.
/// kInvalid: the name is not unique.
Result<Network> Resolve(Context& api, const Call& call,
                        NetworkState preferred = NetworkState::kCreated) {
  return control::ChooseNetwork(TRY(FindAllOwn<store::NetworkFilter>(call, api.store.networks)),
                                call.names.at(0), preferred);
}

/// The view of `network`. If it is being deleted, also the instances for which it waits.
Result<json> Describe(Context& api, const Call& call, const Network& network) {
  if (network.state != NetworkState::kDeleteWait) return View(network);
  NetworkView view = ToView(network);
  const store::InstanceFilter users{.network = network.uuid};
  auto& names = view.waits_for.emplace();
  for (const Instance& user : TRY(ListRows(call, api.store.instances, users))) {
    names.push_back(user.spec.name);
  }
  return ToApi(view);
}

Answer Show(Context& api, const Call& call) {
  return FromRows(call, TRY(Describe(api, call, TRY(Resolve(api, call)))));
}

Answer Delete(Context& api, const Call& call) {
  Network network = TRY(Resolve(api, call));
  TRY(api.store.networks.Delete(network.uuid, /*wait=*/true));
  control::WakeAll(api.control);
  // The deletion is stored, even if the database does not answer now.
  network.state = NetworkState::kDeleteWait;
  network = api.store.networks.Find(network.uuid).value_or(network);
  return Json(Describe(api, call, network).value_or(View(network)));
}

Answer Change(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call));
  return AnswerWithChange(api, call, [&](control::Context& context) {
    return control::ChangeNetwork(context, call.ToRequest(), network);
  });
}

Answer Undelete(Context& api, const Call& call) {
  const NetworkId id = TRY(Resolve(api, call, NetworkState::kDeleteWait)).uuid;
  TRY(api.store.networks.Undelete(id));
  return Json(View(TRY(api.store.networks.Find(id))));
}

Answer SetReach(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call));
  if (!network.provide_nat)
    return Fail(Code::kConflict, "network {} has no NAT, so its guests reach nothing outside",
                network.uuid);
  TRY(api.store.networks.SetReach(network.uuid, TRY(ReadReach(api, call))));
  control::WakeAll(api.control);
  return Json(View(TRY(api.store.networks.Find(network.uuid))));
}

Answer DeleteAll(Context& api, const Call& call) {
  const NamespaceId name_space = TRY(ConfirmedNamespace(call));
  const bool wait = TRY(Fields(call.body).Flag("clean_wait", false));
  json deleted = json::array();
  json unable = json::array();
  for (const Network& network : TRY(api.store.networks.List({.name_space = name_space}))) {
    if (network.uuid == kFloatingNetwork) continue;
    const auto done = api.store.networks.Delete(network.uuid, wait);
    const bool in_use = !done && done.error().code == Code::kConflict;
    if (!done && !in_use && done.error().code != Code::kNotFound) {
      return tl::unexpected(done.error());
    }
    (in_use ? unable : deleted).push_back(network.uuid.value);
  }
  control::WakeAll(api.control);
  if (unable.empty()) return Json(deleted);
  // The API requires an object as the error here, because clients read which networks are left.
  constexpr int kForbidden = 403;
  http::Response refused = Json({{"error", {{"deleted", deleted}, {"unable", unable}}},
                                 {"status", kForbidden},
                                 {"reason", ToString(Reason::kForbidden)}});
  refused.status = kForbidden;
  return refused;
}

Answer Interfaces(Context& api, const Call& call) {
  const store::InterfaceFilter filter{.network = TRY(Resolve(api, call)).uuid};
  return FromRows(call, ViewAll(TRY(ListRows(call, api.store.interfaces, filter))));
}

Answer Events(Context& api, const Call& call) {
  return EventsOf(api.store.events, call, "network", TRY(Resolve(api, call)).uuid.value);
}

Answer Addresses(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call));
  if (network.uuid != kFloatingNetwork) {
    const store::InterfaceFilter of{.network = network.uuid};
    return FromRows(call,
                    AddressesOf(network, {network}, TRY(ListRows(call, api.store.interfaces, of))));
  }
  const auto networks = TRY(ListRows(call, api.store.networks, store::NetworkFilter{}));
  const auto interfaces = TRY(ListRows(call, api.store.interfaces, store::InterfaceFilter{}));
  return FromRows(call, AddressesOf(network, networks, interfaces));
}

Answer RouteAddress(Context& api, const Call& call) {
  const std::string address = TRY(api.store.networks.Route(TRY(Resolve(api, call)).uuid));
  api.wake(api.cluster()->role.holder);
  return Json(address);
}

Answer Unroute(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call));
  const auto address = IpAddress::Parse(call.names.at(1));
  if (!address) {
    return Fail(Code::kNotFound, "address {:.40} not found among those routed to network {}",
                call.names.at(1), network.uuid);
  }
  TRY(api.store.networks.Unroute(network.uuid, *address));
  api.wake(api.cluster()->role.holder);
  return Json(nullptr);
}

Answer DnsRecords(Context& api, const Call& call) {
  json list = json::array();
  for (const DnsRecord& record : TRY(Resolve(api, call)).dns_records) {
    list.push_back({{"name", record.name}, {"value", ToString(record.address)}});
  }
  return FromRows(call, list);
}

Answer SetDnsRecord(Context& api, const Call& call) {
  const NetworkId network = TRY(Resolve(api, call)).uuid;
  TRY(api.store.networks.SetDnsRecord(network, TRY(control::ParseDnsRecord(call.body))));
  api.wake(api.cluster()->role.holder);
  return Json(nullptr);
}

Answer DeleteDnsRecord(Context& api, const Call& call) {
  const NetworkId network = TRY(Resolve(api, call)).uuid;
  TRY(api.store.networks.DeleteDnsRecord(network, TRY(control::ParseDnsName(call.body))));
  api.wake(api.cluster()->role.holder);
  return Json(nullptr);
}

Result<IpAddress> PingedAddress(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call));
  const auto address = IpAddress::Parse(call.names.at(1));
  if (!address || !network.netblock.Contains(*address)) {
    return Fail(Code::kInvalid, "{:.40} is not an address in {}, network {}", call.names.at(1),
                ToString(network.netblock), network.uuid);
  }
  if (network.state != NetworkState::kCreated || network.vni == 0) {
    return Fail(Code::kConflict, "network {} is {}: nothing in it can be pinged", network.uuid,
                network.vni == 0 ? "built in" : ToString(network.state));
  }
  return *address;
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{found.uuid.value, found.metadata};
}

Result<NodeId> ServingNode(Context& api, const Call& call) {
  TRY(PingedAddress(api, call));
  NodeId holder = api.cluster()->role.holder;
  if (holder.empty()) return Fail(Code::kNotReady, "no node serves the networks yet");
  return holder;
}

Answer Ping(Context& api, const Call& call) {
  const NetworkId network = TRY(Resolve(api, call)).uuid;
  const auto lines = TRY(api.ping(network, TRY(PingedAddress(api, call))));
  return Json({{"stdout", lines}, {"stderr", {""}}});
}

}  // namespace

Result<Reach> ReadReach(Context& api, const Call& call) {
  if (!call.body.contains("reach"))
    return Fail(Code::kInvalid, "reach is missing; null allows everything");
  Reach reach = TRY(ParseReach(call.body["reach"]));
  if (!reach.empty()) TRY(api.store.nodes.CheckAllKnow(store::kReachSchema));
  return reach;
}

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/networks", List});
  table.push_back(Delegable({"POST", "/networks", Create}));
  table.push_back(Delegable({"DELETE", "/networks", DeleteAll}));
  table.push_back({"GET", "/networks/{ref}", Show});
  table.push_back(Delegable({"PUT", "/networks/{ref}", Change}));
  table.push_back(Delegable({"DELETE", "/networks/{ref}", Delete}));
  table.push_back(Delegable({"POST", "/networks/{ref}/undelete", Undelete}));
  table.push_back(Delegable({"PUT", "/networks/{ref}/reach", SetReach}));
  table.push_back({"GET", "/networks/{ref}/interfaces", Interfaces});
  table.push_back({"GET", "/networks/{ref}/events", Events});
  table.push_back({"GET", "/networks/{ref}/addresses", Addresses});
  table.push_back(Delegable({"POST", "/networks/{ref}/route", RouteAddress}));
  table.push_back(Delegable({"DELETE", "/networks/{ref}/route/{address}", Unroute}));
  table.push_back({"GET", "/networks/{ref}/dns", DnsRecords});
  table.push_back(Delegable({"POST", "/networks/{ref}/dns", SetDnsRecord}));
  table.push_back(Delegable({"DELETE", "/networks/{ref}/dns", DeleteDnsRecord}));
  table.push_back({"GET", "/networks/{ref}/ping/{address}", Ping, Access::kUser, ServingNode});
  AddMetadataRoutes(table, "/networks/{ref}", store::kNetworkMetadata, FindMetadata);
}

}  // namespace sf::api::networks
