// SPDX-License-Identifier: Apache-2.0
// /networks: a network is a row, and every node joins its mesh by itself.
#include <algorithm>
#include <vector>

#include "node/api/resources.h"
#include "node/api/routes/addresses.h"
#include "node/base/json_text.h"
#include "node/base/uuid.h"
#include "node/control/access/cleaning.h"
#include "node/control/networks/network_edits.h"
#include "node/control/networks/network_request.h"
#include "node/control/networks/networks.h"
#include "node/store/row_lock.h"
#include "node/types/codec.h"
#include "node/types/endpoints/networks.h"

namespace sf::api::networks {
namespace {

Result<NetworkView> Create(Context& api, const Call& call) {
  return View(TRY(control::CreateNetwork(api.control, call.ToRequest())));
}

Answer List(Context& api, const Call& call, const ListQuery& query) {
  store::NetworkFilter filter;
  filter.with_deleted = query.all;
  return AnswerWithAll(call, api.store.networks, filter, TRY(ListedOwners(call, query)),
                       [](const Network&) { return nlohmann::json(); });
}

/// The caller's network {ref}, a UUID or a name. Of several with one name, those in state
/// `preferred` count. Also kNotFound for a network of others, so that nobody learns of it.
/// kInvalid: the name is not unique.
Result<Network> Resolve(Context& api, const Call& call,
                        NetworkState preferred = NetworkState::kCreated) {
  auto found = TRY(FindAllOwn<store::NetworkFilter>(call, api.store.networks, "network"));
  return control::ChooseNetwork(std::move(found), call.names.at(0), preferred);
}

/// The view of `network`. If it is being deleted, also the instances for which it waits.
Result<NetworkView> Describe(Context& api, const Call& call, const Network& network) {
  NetworkView view = View(network);
  if (network.state != NetworkState::kDeleteWait) return view;
  const store::InstanceFilter users{.network = network.uuid};
  auto& names = view.waits_for.emplace();
  for (const Instance& user : TRY(ListRows(call, api.store.instances, users))) {
    names.push_back(user.spec.name);
  }
  return view;
}

Result<NetworkView> Show(Context& api, const Call& call) {
  return Describe(api, call, TRY(Resolve(api, call)));
}

Result<NetworkView> Delete(Context& api, const Call& call) {
  const Network network =
      TRY(control::DeleteNetwork(api.control, call.caller, TRY(Resolve(api, call))));
  return Describe(api, call, network).value_or(View(network));
}

Result<ChangeView> Change(Context& api, const Call& call, const NetworkUpdate& request) {
  const Network network = TRY(Resolve(api, call));
  return RunOrTry<ChangeView>(api, request.dry_run, [&](control::Context& context) {
    return control::ChangeNetwork(context, call.ToRequest(), network);
  });
}

Result<NetworkView> Undelete(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call, NetworkState::kDeleteWait));
  return View(TRY(control::UndeleteNetwork(api.control, call.caller, network)));
}

Result<Network> LockAndFind(store::Store& store, const NetworkId& id) {
  TRY(store::LockRow(store.database, store::kNetworkRows, id));
  return store.networks.Find(id);
}

Result<NetworkView> SetReach(Context& api, const Call& call, const ReachRequest& request) {
  const Network network = TRY(Resolve(api, call));
  const auto read = [&](store::Store& store) -> Result<nlohmann::json> {
    return ToApi(View(TRY(LockAndFind(store, network.uuid))));
  };
  return View(TRY(IfExpected(api.control, call, {"network " + network.name, read},
                             [&](control::Context& context) {
                               return control::SetNetworkReach(context, network, request.reach);
                             })));
}

Answer DeleteAll(Context& api, const Call& call, const DeleteNetworksRequest& request) {
  const NamespaceId name_space = TRY(control::ConfirmedNamespace(call.caller, request, "networks"));
  const auto networks =
      TRY(control::DeleteAllNetworks(api.control, call.caller, name_space, request.clean_wait));
  if (networks.in_use.empty()) return FromRows(call, ToApi(networks.deleted));
  // The API requires an object as the error here, because clients read which networks are left.
  const ErrorView refusal{.error = {{"deleted", networks.deleted}, {"unable", networks.in_use}},
                          .status = 403,
                          .reason = Reason::kForbidden};
  return http::Response{.status = refusal.status, .body = JsonText(ToApi(refusal))};
}

Result<std::vector<InterfaceView>> Interfaces(Context& api, const Call& call) {
  const store::InterfaceFilter filter{.network = TRY(Resolve(api, call)).uuid};
  return ViewAll(TRY(ListRows(call, api.store.interfaces, filter)));
}

Result<std::vector<EventView>> Events(Context& api, const Call& call, const EventQuery& query) {
  return EventsOf(api.store.events, call, query, "network", TRY(Resolve(api, call)).uuid.value);
}

Result<std::vector<AddressView>> Addresses(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call));
  if (network.uuid != kFloatingNetwork) {
    const store::InterfaceFilter of{.network = network.uuid};
    return AddressesOf(network, {network}, TRY(ListRows(call, api.store.interfaces, of)));
  }
  const auto networks = TRY(ListRows(call, api.store.networks, store::NetworkFilter{}));
  const auto interfaces = TRY(ListRows(call, api.store.interfaces, store::InterfaceFilter{}));
  return AddressesOf(network, networks, interfaces);
}

Result<std::string> RouteAddress(Context& api, const Call& call) {
  return control::RouteAddress(api.control, TRY(Resolve(api, call)).uuid);
}

Result<void> Unroute(Context& api, const Call& call) {
  return control::UnrouteAddress(api.control, TRY(Resolve(api, call)).uuid, call.names.at(1));
}

Result<std::vector<DnsRecordView>> DnsRecords(Context& api, const Call& call) {
  std::vector<DnsRecordView> list;
  for (const DnsRecord& record : TRY(Resolve(api, call)).dns_records)
    list.push_back({{record.name, ToString(record.address)}});
  return list;
}

Result<void> SetDnsRecord(Context& api, const Call& call) {
  const NetworkId network = TRY(Resolve(api, call)).uuid;
  const DnsRecord record = TRY(control::ParseDnsRecord(call.body));
  const auto read = [&](store::Store& store) -> Result<nlohmann::json> {
    for (const DnsRecord& one : TRY(LockAndFind(store, network)).dns_records) {
      if (one.name == record.name) return ToApi(DnsRecordView{{one.name, ToString(one.address)}});
    }
    return nlohmann::json();
  };
  return IfExpected(
      api.control, call, {"the DNS record " + record.name, read},
      [&](control::Context& context) { return control::SetDnsRecord(context, network, record); });
}

Result<void> DeleteDnsRecord(Context& api, const Call& call) {
  const NetworkId network = TRY(Resolve(api, call)).uuid;
  return control::DeleteDnsRecord(api.control, network, TRY(control::ParseDnsName(call.body)));
}

/// Returns the usual spelling of `text`, an IPv4 or IPv6 address in `network`.
Result<std::string> AddressIn(const Network& network, const std::string& text) {
  std::string netblock = ToString(network.netblock);
  if (const auto ipv4 = IpAddress::Parse(text); ipv4 && network.netblock.Contains(*ipv4))
    return ToString(*ipv4);
  if (const auto ipv6 = Ipv6Address::Parse(text); ipv6 && network.netblock6) {
    if (network.netblock6->Contains(*ipv6)) return ToString(*ipv6);
    netblock = ToString(*network.netblock6);
  }
  return Fail(Code::kInvalid, "{:.40} is not an address in {}, network {}", text, netblock,
              network.uuid);
}

Result<std::string> PingedAddress(Context& api, const Call& call) {
  const Network network = TRY(Resolve(api, call));
  std::string address = TRY(AddressIn(network, call.names.at(1)));
  if (network.state != NetworkState::kCreated || network.vni == 0) {
    return Fail(Code::kConflict, "network {} is {}: nothing in it can be pinged", network.uuid,
                network.vni == 0 ? "built in" : ToString(network.state));
  }
  return address;
}

Result<Annotated> FindMetadata(Context& api, const Call& call) {
  const auto found = TRY(Resolve(api, call));
  return Annotated{store::kNetworkMetadata, found.uuid.value, found.metadata};
}

Result<NodeId> ServingNode(Context& api, const Call& call) {
  TRY(PingedAddress(api, call));
  NodeId holder = api.cluster()->role.holder;
  if (holder.empty()) return Fail(Code::kNotReady, "there is no network node yet");
  return holder;
}

Result<PingView> Ping(Context& api, const Call& call) {
  const NetworkId network = TRY(Resolve(api, call)).uuid;
  const auto lines = TRY(api.ping(network, TRY(PingedAddress(api, call))));
  return PingView{.output = lines, .errors = {""}};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListNetworks, List);
  table.AddDelegable(endpoints::kCreateNetwork, Create);
  table.AddDelegable(endpoints::kDeleteAllNetworks, DeleteAll);
  table.Add(endpoints::kGetNetwork, Show);
  table.AddDelegable(endpoints::kUpdateNetwork, Change);
  table.AddDelegable(endpoints::kDeleteNetwork, Delete);
  table.AddDelegable(endpoints::kUndeleteNetwork, Undelete);
  table.AddDelegable(endpoints::kSetNetworkReach, SetReach);
  table.Add(endpoints::kListNetworkInterfaces, Interfaces);
  table.Add(endpoints::kListNetworkEvents, Events);
  table.Add(endpoints::kListAddresses, Addresses);
  table.AddDelegable(endpoints::kAddRoutedAddress, RouteAddress);
  table.AddDelegable(endpoints::kDeleteRoutedAddress, Unroute);
  table.Add(endpoints::kListDnsRecords, DnsRecords);
  table.AddDelegable(endpoints::kSetDnsRecord, SetDnsRecord);
  table.AddDelegable(endpoints::kDeleteDnsRecord, DeleteDnsRecord);
  table.Add(endpoints::kPing, Ping, ServingNode);
  AddMetadataRoutes<FindMetadata>(table, endpoints::kNetworkMetadata);
  AllowExpect(table, endpoints::kSetNetworkReach);
  AllowExpect(table, endpoints::kSetDnsRecord);
}

}  // namespace sf::api::networks
