// SPDX-License-Identifier: Apache-2.0
#include "node/control/networks/networks.h"

#include <algorithm>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/reference.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/base/uuid.h"
#include "node/control/differences.h"
#include "node/control/metadata.h"
#include "node/control/networks/lans.h"
#include "node/control/networks/network_edits.h"
#include "node/control/networks/network_request.h"
#include "node/control/networks/port_requests.h"
#include "node/control/references.h"
#include "node/types/codec.h"

namespace sf::control {
namespace {

using nlohmann::json;

/// Returns the words of a name as people see them, without odd spaces and invisible characters.
std::vector<std::string> Appearance(std::string_view name) {
  return SplitWords(WithoutInvisibles(name));
}

Result<void> CheckHasNoLookAlike(const Context& context, const Request& request,
                                 const Network& wanted) {
  const auto looks = Appearance(wanted.name);
  for (const Network& other : TRY(context.store.networks.List({.name_space = wanted.name_space}))) {
    if (other.state != NetworkState::kCreated || other.name == TextAt(request.body, "name") ||
        Appearance(other.name) != looks)
      continue;
    return Because(Reason::kNameInUse,
                   InField("name", Fail(Code::kConflict,
                                        "network '{}' already exists, and its name differs only in "
                                        "spaces or invisible characters",
                                        other.name)));
  }
  return {};
}

Result<void> ChangeDnsRecords(Context& context, const Network& network,
                              const std::vector<DnsRecord>& wanted) {
  for (const DnsRecord& record : network.dns_records) {
    if (std::ranges::contains(wanted, record.name, &DnsRecord::name)) continue;
    TRY(context.store.networks.DeleteDnsRecord(network.uuid, record.name));
  }
  for (const DnsRecord& record : wanted) {
    if (std::ranges::contains(network.dns_records, record)) continue;
    TRY(context.store.networks.SetDnsRecord(network.uuid, record));
  }
  return {};
}

Result<void> CheckNodesCarryIpv6(const Context& context) {
  // Guests need 1280 bytes, VXLAN takes 50, and WireGuard 60.
  constexpr int kLeastMtu = 1330, kLeastEncryptedMtu = 1390;
  for (const NodeRecord& node : TRY(context.store.nodes.ListWithoutUse())) {
    const int least = node.mesh_stage > 0 ? kLeastEncryptedMtu : kLeastMtu;
    if (node.mtu == 0 || node.mtu >= least) continue;
    return InField("ipv6", Fail(Code::kConflict,
                                "IPv6 needs an MTU of {} on NODE_MESH_NIC, but node {} has {}",
                                least, node.name, node.mtu));
  }
  return {};
}

Result<Network> MakeNetwork(Context& context, Network wanted,
                            store::NetworkOrigin origin = store::NetworkOrigin::kRequest) {
  if (wanted.netblock6) TRY(CheckNodesCarryIpv6(context));
  wanted.uuid = NetworkId(MakeUuid());
  const auto records = std::exchange(wanted.dns_records, {});
  const auto make = [&](Context& within) -> Result<Network> {
    Network made = TRY(within.store.networks.Create(wanted, origin));
    TRY(ChangeDnsRecords(within, made, records));
    WakeAll(within);  // Every node has a part of its mesh.
    return records.empty() ? made : within.store.networks.Find(made.uuid);
  };
  return records.empty() ? make(context) : Together<Network>(context, store::Finish::kCommit, make);
}

void CompareLans(const Lan& is, const Lan& wanted, std::vector<Difference>& differences) {
  NoteDifference(differences, {"bridge", is.bridge, wanted.bridge, false});
  NoteDifference(differences,
                 {"dns_server", ToString(is.dns_server), ToString(wanted.dns_server), true});
  NoteDifference(differences, {"range", ToString(is.range), ToString(wanted.range), true});
  NoteDifference(differences, {"router", ToString(is.router), ToString(wanted.router), true});
}

std::vector<Difference> CompareNetworks(const Network& is, const Network& wanted) {
  const auto records = [](const Network& network) {
    json by_name = json::object();
    for (const DnsRecord& record : network.dns_records)
      by_name[record.name] = ToString(record.address);
    return by_name;
  };
  std::vector<Difference> differences;
  NoteDifference(differences, {"any_address", is.any_address, wanted.any_address, false});
  NoteDifference(differences, {"dns", records(is), records(wanted), true});
  NoteDifference(differences,
                 {"ipv6", is.netblock6.has_value(), wanted.netblock6.has_value(), false});
  NoteDifference(differences, {"isolated", is.isolated, wanted.isolated, false});
  NoteDifference(differences, {"metadata", is.metadata, wanted.metadata, true});
  NoteDifference(differences,
                 {"netblock", ToString(is.netblock), ToString(wanted.netblock), false});
  NoteDifference(differences, {"provide_dhcp", is.provide_dhcp, wanted.provide_dhcp, false});
  // Guests may rely on a resolver that their network has, so it is never switched off.
  NoteDifference(differences,
                 {"provide_dns", is.provide_dns, is.provide_dns || wanted.provide_dns, true});
  NoteDifference(differences, {"provide_nat", is.provide_nat, wanted.provide_nat, false});
  NoteDifference(differences, {"reach", ReachView(is.reach), ReachView(wanted.reach), true});
  if (is.lan && wanted.lan) CompareLans(*is.lan, *wanted.lan, differences);
  if (!is.lan && wanted.lan)
    NoteDifference(differences, {"bridge", nullptr, wanted.lan->bridge, false});
  return differences;
}

Result<void> ChangeNetworkInPlace(Context& context, const Network& is, const Network& wanted) {
  if (wanted.provide_dns && !is.provide_dns) TRY(context.store.networks.ProvideDns(is.uuid));
  if (wanted.lan && wanted.lan != is.lan) TRY(context.store.networks.SetLan(is.uuid, *wanted.lan));
  if (wanted.reach != is.reach) TRY(context.store.networks.SetReach(is.uuid, wanted.reach));
  TRY(ChangeDnsRecords(context, is, wanted.dns_records));
  WakeAll(context);
  return ChangeMetadata(context.store, store::kNetworkMetadata, is.uuid.value, is.metadata,
                        wanted.metadata);
}

/// Gives `port` to the interface in the network that it names, or else to the first that has NAT.
Result<void> AssignPort(const InstancePortCreate& port, const std::string& where,
                        const std::vector<Network>& networks,
                        std::vector<InterfaceSpec>& interfaces) {
  for (std::size_t i = 0; i < interfaces.size(); ++i) {
    const bool fits =
        port.network ? port.network == networks[i].name || port.network == networks[i].uuid.value
                     : networks[i].provide_nat && interfaces[i].with_address;
    if (fits) return AddPortSpec(port, where, interfaces[i].published);
  }
  if (port.network)
    return WrongField(where + ".network", "{:.63} is not one of the instance's networks",
                      *port.network);
  return WrongField(where, "requires an address in a network with NAT (provide_nat)");
}

/// A file that forgets `isolated` must not open the network, so only `false` lifts it.
Result<Network> ParseRequestFor(const Network& network, const Request& request) {
  json body = TRY(InNamespace(request.body, network.name_space));
  const bool stays_isolated = network.isolated && !IsGiven(body, "isolated");
  if (stays_isolated) body["isolated"] = true;
  auto wanted = ParseNetworkRequest(body, request.caller);
  if (!wanted && stays_isolated && wanted.error().field == "isolated")
    wanted.error().message += "; the network stays isolated unless you set isolated to false";
  return wanted;
}

void WarnIfSiteLacksIpv6(const Context& context, const Request& request, const Network& network) {
  if (network.netblock6 && network.provide_nat &&
      PublicIpv6AddressesOf(context.rows.Last()->nodes).empty())
    request.warnings.push_back(fmt::format(
        "no node has IPv6, so guests of {} reach the outside only by IPv4", network.name));
}

bool NamesNetwork(const InstanceSpec& spec, const char* name) {
  return std::ranges::contains(spec.interfaces, name, &InterfaceSpec::network_name);
}

/// `name` is kDefaultNetwork or kJobsNetwork.
Result<void> MakeAutomaticNetwork(Context& context, const Caller& caller,
                                  const NamespaceId& name_space, const std::string& name) {
  const bool is_for_jobs = name == kJobsNetwork;
  Network wanted = TRY(ParseNetworkRequest(ToApi(DefaultNetworkIn(name_space.value)), caller));
  wanted.name = name;
  wanted.isolated = is_for_jobs;
  const auto made = MakeNetwork(
      context, wanted, is_for_jobs ? store::NetworkOrigin::kJobs : store::NetworkOrigin::kRequest);
  // Another call may have made it at the same time.
  if (made || made.error().reason == Reason::kNameInUse) return {};
  return InField("network", std::unexpected(made.error()));
}

}  // namespace

Result<Network> ChooseNetwork(std::vector<Network> found, const std::string& ref,
                              NetworkState preferred) {
  // SQL ignores trailing blanks when it compares names.
  Prefer(found, [&](const Network& network) { return network.name == ref; });
  Prefer(found, [&](const Network& network) { return network.state == preferred; });
  return OnlyOne(std::move(found), "network", ref);
}

Result<Network> FindNetwork(Context& context, const NamespaceId& name_space,
                            const std::string& ref) {
  // Only the database knows of a name that was just given to another network, or of the changes
  // of an open transaction.
  const auto rows = context.rows.Last();
  const auto known = rows->networks.find(NetworkId(ref));
  if (known != rows->networks.end() && known->second->name_space == name_space &&
      !context.store.database.is_nested()) {
    return *known->second;
  }
  auto filter = ByReference<store::NetworkFilter>(ref);
  filter.name_space = name_space;
  return ChooseNetwork(TRY(context.store.networks.List(filter)), ref);
}

Result<void> FindNetworks(Context& context, InstanceSpec& spec) {
  std::vector<Network> networks;
  for (InterfaceSpec& nic : spec.interfaces) {
    auto network = FindNetwork(context, spec.name_space, nic.network_name);
    // A UUID finds a deleted network as well.
    if (network && network->state == NetworkState::kDeleted)
      network = Fail(Code::kNotFound, "network {} not found", network->uuid);
    if (!network)
      return InField(fmt::format("network[{}].network_uuid", networks.size()),
                     std::unexpected(network.error()));
    nic.network = network->uuid;
    networks.push_back(*std::move(network));
  }
  const auto ports = std::exchange(spec.ports, {});
  for (std::size_t i = 0; i < ports.size(); ++i)
    TRY(AssignPort(ports[i], fmt::format("ports[{}]", i), networks, spec.interfaces));
  return {};
}

Result<void> CheckNetworksStay(Context& context, const InstanceSpec& spec) {
  for (std::size_t i = 0; i < spec.interfaces.size(); ++i) {
    const Network network = TRY(context.store.networks.Find(spec.interfaces[i].network));
    if (network.state == NetworkState::kCreated) continue;
    return InField(
        fmt::format("network[{}].network_uuid", i),
        Fail(Code::kConflict, "network {} is marked for deletion, so no instance can use it",
             network.name));
  }
  return {};
}

Result<void> CheckJobsNetworkIsIsolated(Context& context, const InstanceSpec& spec) {
  if (!NamesNetwork(spec, kJobsNetwork)) return {};
  if (TRY(FindNetwork(context, spec.name_space, kJobsNetwork)).isolated) return {};
  return InField("network",
                 Fail(Code::kConflict,
                      "network {0} is not isolated, so jobs could reach its other guests: delete "
                      "it with sf network delete {0}, or choose a network with -n",
                      ReferenceTo(spec.name_space.value, kJobsNetwork)));
}

Result<void> WithDefaultNetwork(Context& context, const Caller& caller, const InstanceSpec& spec,
                                const std::function<Result<void>(Context&)>& body) {
  std::vector<std::string> missing;
  for (const char* const name : {kDefaultNetwork, kJobsNetwork}) {
    if (!NamesNetwork(spec, name) || !caller.Owns(spec.name_space)) continue;
    const auto found =
        TRY(context.store.networks.List({.name_space = spec.name_space, .name = name}));
    if (!std::ranges::contains(found, NetworkState::kCreated, &Network::state))
      missing.emplace_back(name);
  }
  if (missing.empty()) return body(context);
  return Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    for (const std::string& name : missing)
      TRY(MakeAutomaticNetwork(within, caller, spec.name_space, name));
    return body(within);
  });
}

Result<Network> CreateNetwork(Context& context, const Request& request) {
  const Network wanted = TRY(ParseNetworkRequest(request.body, request.caller));
  TRY(CheckMayChange(request.caller, wanted));
  if (const auto named = CheckIsNoFormula(wanted.name, "name"); !named)
    return InField("name", std::unexpected(named.error()));
  TRY(CheckHasNoLookAlike(context, request, wanted));
  TRY(CheckReachIsAllowed(context, wanted.name_space, {}, wanted.reach));
  TRY(WarnOfBridges(context, request, wanted));
  WarnIfSiteLacksIpv6(context, request, wanted);
  return MakeNetwork(context, wanted);
}

Result<ChangeView> ChangeNetwork(Context& context, const Request& request, const Network& network) {
  if (network.uuid == kFloatingNetwork)
    return Fail(Code::kForbidden, "the floating network is built in and cannot be changed");
  if (network.state != NetworkState::kCreated)
    return Fail(Code::kConflict, "network {} is {}", network.uuid, ToString(network.state));
  Network wanted = TRY(ParseRequestFor(network, request));
  if (wanted.name != network.name) return WrongField("name", "cannot be changed");
  if (wanted.netblock == Netblock()) wanted.netblock = network.netblock;
  // A file that forgets the bridge must not replace the network with a mesh.
  if (network.lan && !wanted.lan) {
    return InField("bridge", Fail(Code::kConflict,
                                  "network {} is on bridge {}, which the request omits: add bridge "
                                  "and range, or delete the network to recreate it as a mesh",
                                  network.name, network.lan->bridge));
  }
  if (wanted.lan != network.lan || wanted.netblock != network.netblock ||
      wanted.any_address != network.any_address)
    TRY(CheckMayChange(request.caller, wanted));
  TRY(CheckReachIsAllowed(context, network.name_space, network.reach, wanted.reach));
  ChangeView change = VerdictOn(network.uuid.value, CompareNetworks(network, wanted));
  if (change.verdict == ChangeVerdict::kUnchanged) return change;
  TRY(CheckMayReplace(change, request.body));
  if (change.verdict != ChangeVerdict::kInPlace) TRY(WarnOfBridges(context, request, wanted));
  WarnIfSiteLacksIpv6(context, request, wanted);

  TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    if (change.verdict == ChangeVerdict::kInPlace)
      return ChangeNetworkInPlace(within, network, wanted);
    TRY(within.store.networks.Delete(network.uuid, /*wait=*/true));
    const Network made = TRY(MakeNetwork(within, wanted, store::NetworkOrigin::kReplacement));
    if (!within.store.database.rehearses()) change.uuid = made.uuid.value;
    return {};
  }));
  return change;
}

}  // namespace sf::control
