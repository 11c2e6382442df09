// SPDX-License-Identifier: Apache-2.0
#include <fmt/ranges.h>
#include <algorithm>
#include <cstdio>
#include <iterator>
#include <utility>

#include "node/base/host_name.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal_views.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/networks.h"
#include "node/types/network.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const Parameter kNetwork = {"network", "its name or UUID"};

View NetworkRecord() {
  return OnTerminal(&NetworkOnTerminal,
                    Record({{"UUID", &NetworkView::uuid},
                            {"Name", &NetworkView::name},
                            {"Namespace", &NetworkView::name_space},
                            {"Netblock", &NetworkView::netblock},
                            {"IPv6 netblock", &NetworkView::netblock6},
                            {"DHCP", &NetworkView::provide_dhcp},
                            {"NAT", &NetworkView::provide_nat},
                            {"DNS", &NetworkView::provide_dns},
                            {"May reach", &NetworkView::reachable, Format::kReach},
                            {"Any address", &NetworkView::any_address},
                            {"Floating gateway", &NetworkView::floating_gateway},
                            {"VXLAN id", &NetworkView::vxid},
                            {"State", &NetworkView::state},
                            {"Metadata", &NetworkView::metadata},
                            {"Bridge", &NetworkView::bridge},
                            {"Range", &NetworkView::range},
                            {"Router", &NetworkView::router},
                            {"Name server", &NetworkView::dns_server},
                            {"Isolated", &NetworkView::isolated, Format::kOptional}}));
}

Result<json> NetworkRequest(const Arguments& given) {
  const bool is_mesh = !Has(given, "bridge");
  json body;
  for (const std::string service : {"dhcp", "nat", "dns"})
    body["provide_" + service] = is_mesh ? !Has(given, Negated(service)) : Has(given, service);
  if (!Has(given, "netblock")) body["netblock"] = "auto";
  return body;
}

/// Says on standard error that a network in use is deleted with the last of its instances.
Result<void> TellWaiting(ApiClient&, const Arguments& given, std::string& answer) {
  const auto network = TRY(ParseAnswer<NetworkView>(answer));
  if (network.state != NetworkState::kDeleteWait) return {};
  const std::string users =
      network.waits_for ? fmt::to_string(fmt::join(*network.waits_for, ", ")) : "";
  const std::string& name = Text(given, "network");
  fmt::print(stderr, "{}\n",
             Printable(fmt::format("network {} is still used by {}, and will be deleted when its "
                                   "last instance is; to keep it: sf network undelete {}",
                                   name, users.empty() ? "its instances" : users, name)));
  return {};
}

Verb NetworkDeleteVerb() {
  Verb verb =
      MakeVerb("delete", endpoints::kDeleteNetwork,
               "Delete a network. If it is in use, it is deleted when its last instance is.",
               "delete front", Nothing(), {kNetwork, NamespaceFlag()});
  verb.finish = &TellWaiting;
  return verb;
}

/// Finds errors for which the API answers "too early", so that sf would wait in vain.
Result<void> CheckDns(ApiClient& client, const Arguments& given, json&) {
  if (!IsHostName(Text(given, "name"))) {
    return Fail(Code::kInvalid,
                "invalid host name '{:.60}': expected a name like db or db.internal",
                Text(given, "name"));
  }
  if (TRY(client.Call(endpoints::kGetNetwork, {Text(given, "network")})).provide_dns) return {};
  return Fail(
      Code::kConflict,
      "network {} does not provide DNS; to get it, create a private network without --no-dns",
      Text(given, "network"));
}

std::vector<Verb> DnsVerbs() {
  Verb set = MakeVerb(
      "set-dns", endpoints::kSetDnsRecord, "Set a DNS record, in a network that provides DNS.",
      "set-dns front db.internal 10.0.0.9", Nothing(),
      {kNetwork,
       {"name", "a host name, with or without dots", &DnsRecordView::name},
       {"address", "IPv4 address that the name resolves to", &DnsRecordView::value}});
  Verb remove = MakeVerb("delete-dns", endpoints::kDeleteDnsRecord, "Delete a DNS record.",
                         "delete-dns front db.internal", Nothing(),
                         {kNetwork, {"name", "name of the record", &DnsNameRequest::name}});
  set.prepare = remove.prepare = &CheckDns;
  return {MakeVerb("dns", endpoints::kListDnsRecords,
                   "List the DNS records. Instance names are not included.", "dns front",
                   Table({{"NAME", &DnsEntry::name}, {"ADDRESS", &DnsEntry::value}}), {kNetwork}),
          std::move(set), std::move(remove)};
}

std::vector<Parameter> NetworkParameters() {
  return {
      {"name", "name of the network", &NetworkCreate::name},
      {"[netblock]", "like 10.0.0.0/24; its first address is the router's (default: a free /24)",
       &NetworkCreate::netblock},
      {"--dhcp", "provide DHCP (default)", {}, Type::kSwitch},
      {"--no-dhcp", "disable DHCP", {}, Type::kSwitch},
      {"--nat", "let instances reach the outside with NAT (default)", {}, Type::kSwitch},
      {"--no-nat", "disable NAT", {}, Type::kSwitch},
      {"--dns", "provide DNS with the names of the instances (default)", {}, Type::kSwitch},
      {"--no-dns", "disable DNS, unless --reach needs it", {}, Type::kSwitch},
      {"--ipv6", "give instances a private IPv6 address, too", &NetworkCreate::ipv6, Type::kSwitch},
      {"--reach LIST", kReachHelp, &NetworkCreate::reach, Type::kReach},
      {"--isolated", "guests cannot reach each other; this cannot be changed later",
       &NetworkCreate::isolated, Type::kSwitch},
      {"--any-address",
       "guests may use any address, MAC address and IPv6 among themselves, as for keepalived "
       "or Kubernetes; with --bridge, they may use addresses from the LAN's DHCP server",
       &NetworkCreate::any_address, Type::kSwitch},
      {"--bridge",
       "put guests on the LAN of this bridge, which must already exist on the nodes "
       "(administrators only)",
       &NetworkCreate::bridge},
      {"--range", "with --bridge: addresses reserved for guests, like 192.168.1.200-192.168.1.239",
       &NetworkCreate::range},
      {"--router ADDRESS",
       "with --bridge: the LAN's router (default: the netblock's first address)",
       &NetworkCreate::router},
      {"--dns-server ADDRESS",
       "with --bridge: the name server (default: the netblock's first address)",
       &NetworkCreate::dns_server},
      NamespaceFlag()};
}

/// Returns `typed`, unless it is the name or the UUID of an instance.
Result<std::string> AddressToPing(ApiClient& client, const std::string& network,
                                  const std::string& typed) {
  if (typed.find_first_not_of("0123456789.") == std::string::npos || typed.contains(':'))
    return typed;
  const auto instance = client.Call(endpoints::kGetInstance, {typed});
  if (!instance && instance.error().code == Code::kNotFound) return typed;
  if (!instance) return std::unexpected(instance.error());
  const std::string uuid = TRY(client.Call(endpoints::kGetNetwork, {network})).uuid;
  for (const InterfaceView& nic : instance->interfaces) {
    if (nic.network_uuid == uuid && nic.ipv4) return *nic.ipv4;
  }
  return Fail(Code::kConflict, "instance {} has no address in network {}", typed, network);
}

Result<Outcome> Ping(ApiClient& client, const Arguments& given, Style style) {
  const std::string& network = Text(given, "network");
  const std::string address = TRY(AddressToPing(client, network, Text(given, "address")));
  const std::string answer = TRY(client.CallForText(endpoints::kPing, {network, address}, nullptr));
  return Outcome{Render(Lines(), style, answer)};
}

Verb PingVerb() {
  Verb verb =
      MakeVerb("ping", endpoints::kPing,
               "Ping an instance or an address from the network's router.", "ping front web1",
               Lines(), {kNetwork, {"address", "an address in its subnet, or an instance"}});
  verb.run = &Ping;
  return verb;
}

Verb ReachVerb() {
  return MakeVerb(
      "reach", endpoints::kSetNetworkReach,
      "Set which external hosts the network's guests may reach. sf events shows refused names.",
      "reach ci github.com,pypi.org,192.0.2.0/24", NetworkRecord(),
      {kNetwork, {"list", kReachHelp, &ReachRequest::reach, Type::kReach}});
}

}  // namespace

Noun NetworkNoun() {
  Noun noun = {
      "network",
      "Virtual networks",
      &ListNames<endpoints::kListNetworks, &NetworkView::name>,
      {MakeVerb("list", endpoints::kListNetworks, "List networks.", "list",
                OnTerminal(&NetworksOnTerminal, Table({{"UUID", &NetworkView::uuid},
                                                       {"NAME", &NetworkView::name},
                                                       {"NAMESPACE", &NetworkView::name_space},
                                                       {"NETBLOCK", &NetworkView::netblock},
                                                       {"STATE", &NetworkView::state}})),
                {{"-a,--all", "include deleted networks", &ListQuery::all, Type::kSwitch},
                 ChildrenFlag()}),
       MakeVerb("show", endpoints::kGetNetwork, "Show a network.", "show front", NetworkRecord(),
                {kNetwork}),
       MakeVerb("create", endpoints::kCreateNetwork, "Create a network.",
                "create front 10.0.0.0/24", NetworkRecord(), NetworkParameters(), &NetworkRequest),
       NetworkDeleteVerb(), ReachVerb(),
       MakeVerb("undelete", endpoints::kUndeleteNetwork,
                "Cancel the pending deletion of a network.", "undelete front", Nothing(),
                {kNetwork}),
       Hidden(MakeVerb("delete-all", endpoints::kDeleteAllNetworks,
                       "Delete all networks of the namespace.", "delete-all --confirm", Lines(),
                       {ConfirmFlag(), NamespaceFlag()})),
       MakeVerb("instances", endpoints::kListNetworkInterfaces, "List the instances in a network.",
                "instances front",
                OnTerminal(&NetworkInstancesOnTerminal,
                           Table({{"INSTANCE", &InterfaceView::instance_uuid},
                                  {"ADDRESS", &InterfaceView::ipv4},
                                  {"FLOATING", &InterfaceView::floating},
                                  {"MAC", &InterfaceView::mac}})),
                {kNetwork}),
       MakeVerb("addresses", endpoints::kListAddresses,
                "List the addresses in a network, with the floating addresses that forward to it.",
                "addresses front",
                OnTerminal(&AddressesOnTerminal, Table({{"ADDRESS", &AddressView::address},
                                                        {"TYPE", &AddressView::type},
                                                        {"USER", &AddressView::user},
                                                        {"COMMENT", &AddressView::comment}})),
                {kNetwork}),
       MakeVerb("add-routed", endpoints::kAddRoutedAddress,
                "Route a floating address to a network, without NAT.", "add-routed front", Lines(),
                {kNetwork}),
       MakeVerb("delete-routed", endpoints::kDeleteRoutedAddress, "Release a routed address.",
                "delete-routed front 192.168.20.14", Nothing(),
                {kNetwork, {"address", "the routed address"}}),
       PingVerb(), EventsVerb("network", endpoints::kListNetworkEvents, "events front"),
       SetMetadataVerb("network", endpoints::kNetworkMetadata, "set-metadata front owner ops"),
       DeleteMetadataVerb("network", endpoints::kNetworkMetadata, "delete-metadata front owner")}};
  std::ranges::move(DnsVerbs(), std::back_inserter(noun.verbs));
  return noun;
}

}  // namespace sf::cli
