// SPDX-License-Identifier: Apache-2.0
#include "net/nat_rules.h"

#include <algorithm>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>
#include <set>

#include "net/source_rules.h"
#include "node/base/reserved_netblocks.h"

namespace sf::net {

using nlohmann::json;

constexpr std::size_t kClusterIdLetters = 8;
/// See the chain "count_flows" of gateway_guard.nft.
constexpr int kFlowsOfShare = 128;
constexpr int kIpAndTcpHeaderBytes = 40;
constexpr int kIpv6AndTcpHeaderBytes = 60;

std::string RulesTable(const std::string& cluster_id) {
  return fmt::format("shakenfist_{:.{}}", cluster_id, kClusterIdLetters);
}

std::string HostTable(const std::string& cluster_id) {
  return fmt::format("shakenfist_host_{:.{}}", cluster_id, kClusterIdLetters);
}

std::string SourcesTable(const std::string& cluster_id) {
  return RulesTable(cluster_id) + "_sources";
}

std::uint32_t GroupOfWaysOut(const std::string& cluster_id) {
  constexpr std::uint32_t kFirst = 0x10000000;  // Others use small numbers.
  return kFirst + static_cast<std::uint32_t>(std::hash<std::string>()(cluster_id) % kFirst);
}

json InFamily(bool ipv6, json values) {
  values.update({{"ipv6", ipv6},
                 {"ip", ipv6 ? "ip6" : "ip"},
                 {"ip_addr", ipv6 ? "ipv6_addr" : "ipv4_addr"},
                 {"icmp", ipv6 ? "icmpv6" : "icmp"}});
  return values;
}

namespace {

WaysIn Ipv4Ports(const WantedNetwork& network) {
  WaysIn ports{.published = network.published,
               .floating = network.floating,
               .outside = {ToString(*network.floating_gateway)}};
  if (network.publish_address) ports.outside.push_back(ToString(*network.publish_address));
  for (const IpAddress node : network.public_addresses) ports.nodes.push_back(ToString(node));
  return ports;
}

/// Only public ports have an IPv6 address outside.
WaysIn Ipv6Ports(const WantedNetwork& network) {
  WaysIn ports{.netblock6 = network.netblock6, .published = network.published};
  std::erase_if(ports.published, [](const PublishedPort& port) { return !port.is_public; });
  ports.outside = {ports.Guest(network.gateway)};
  for (const Ipv6Address& node : network.public_addresses6) ports.nodes.push_back(ToString(node));
  return ports;
}

/// The published ports by which clients must have reached these ports of guests. A guest with a
/// floating address may have been called there instead.
json ResumablePorts(const WaysIn& ports) {
  json resumable = json::array();
  for (const PublishedPort& port : ports.published) {
    if (ports.Floats(port.inside) || !Includes(port.protocol, Protocol::kTcp)) continue;
    resumable.push_back({{"inside", ports.Guest(port.inside)},
                         {"to", ToString(port.to)},
                         {"port", ToString(port.port)}});
  }
  return resumable;
}

/// Returns the other protocol of each port that is published for only one.
json ClosedProtocols(const WaysIn& ports) {
  std::set<OpenPort> closed;
  for (const PublishedPort& port : ports.published) {
    if (const auto other = Without(Protocol::kBoth, port.protocol))
      closed.insert({port.port, *other});
  }
  json list = json::array();
  for (const auto& [port, protocol] : closed)
    list.push_back({{"port", ToString(port)}, {"protocol", ToString(protocol)}});
  return list;
}

/// Returns the ports of guests that are open at their floating addresses, once for each protocol.
json OpenServices(const WaysIn& ports) {
  json open = json::array();
  for (const FloatingAddress& pair : ports.floating) {
    for (const Protocol one : {Protocol::kTcp, Protocol::kUdp}) {
      PortMap<bool> ranges;
      for (const OpenPort& port : pair.open_ports) {
        if (Includes(port.protocol, one)) ranges.Add(port.port, true);
      }
      for (const PortRange range : std::views::keys(ranges)) {
        open.push_back({{"inside", ToString(pair.inside)},
                        {"protocol", ToString(one)},
                        {"port", ToString(range)}});
      }
    }
  }
  return open;
}

/// Returns the ports of guests to which published ports lead.
json Targets(const WaysIn& ports) {
  std::map<IpAddress, PortMap<bool>> by_guest;
  for (const PublishedPort& port : ports.published) by_guest[port.inside].Add(port.to, true);
  json targets = json::array();
  for (const auto& [guest, ranges] : by_guest) {
    for (const PortRange range : std::views::keys(ranges))
      targets.push_back({{"inside", ports.Guest(guest)}, {"to", ToString(range)}});
  }
  return targets;
}

bool HasRanges(const WaysIn& ports) {
  return std::ranges::any_of(ports.floating, HasRange, &FloatingAddress::open_ports) ||
         !std::ranges::all_of(ports.published, &PortRange::is_single, &PublishedPort::port);
}

/// Returns the values of the chain "publish". `leads_to` has the guests that get new connections.
json Translations(const std::map<PortRange, json>& leads_to) {
  json published = json::array();  // that lead to one guest
  json spread = json::array();     // and to several
  json ranges = json::array();     // to any number
  for (const auto& [port, all] : leads_to) {
    if (all.empty()) continue;
    const json turns = {{"port", ToString(port)}, {"count", all.size()}, {"turns", all}};
    if (!port.is_single()) {
      ranges.push_back(turns);
    } else if (all.size() > 1) {
      spread.push_back(turns);
    } else {
      published.push_back(all[0]);
    }
  }
  return {{"publishes", !published.empty()},
          {"published", published},
          {"spread", spread},
          {"ranges", ranges}};
}

Result<std::string> PortRules(const NetworkId& network, const WaysIn& ports,
                              const Templates& templates) {
  json guests = json::array();
  std::map<PortRange, json> leads_to;
  for (const PublishedPort& port : ports.published) {
    const json guest = {{"inside", ports.Guest(port.inside)},
                        {"to", ToString(port.to)},
                        {"port", ToString(port.port)},
                        {"tcp", Includes(port.protocol, Protocol::kTcp)}};
    guests.push_back(guest);
    json& all = leads_to[port.port];
    if (all.is_null()) all = json::array();
    if (port.leaving) continue;
    all.push_back(guest);
    all.back()["number"] = all.size() - 1;
  }
  json guarded = json::array();
  for (const FloatingAddress& pair : ports.floating) {
    if (!pair.open_ports.empty()) guarded.push_back(ToString(pair.outside));
  }
  if (guests.empty() && guarded.empty()) return std::string();
  const json outside = ports.PortAddresses();
  std::set<std::string> public_ports;
  for (const PublishedPort& port : ports.published) {
    if (port.is_public) public_ports.insert(ToString(port.port));
  }
  json values = {{"network", network.value},
                 {"has_public", !ports.nodes.empty()},
                 {"nodes", ports.nodes},
                 {"public", public_ports},
                 {"outside", outside},
                 {"has_ranges", HasRanges(ports)},
                 {"targets", Targets(ports)},
                 {"floating_gateway", outside[0]},
                 {"resumable", ResumablePorts(ports)},
                 {"has_guests", !guests.empty()},
                 {"guests", guests},
                 {"guards", !guarded.empty()},
                 {"guarded", guarded},
                 {"open", OpenServices(ports)},
                 {"closed", ClosedProtocols(ports)}};
  values.update(Translations(leads_to));
  return templates.Render("ports.nft", InFamily(ports.netblock6.has_value(), values));
}

Result<std::string> RulesOfWaysIn(const WantedNetwork& network, const WaysIn& ways,
                                  const WantedEgress& egress, const Templates& templates) {
  const std::string ports = TRY(PortRules(network.uuid, ways, templates));
  return ports + TRY(SourceRules(network, ways, egress, templates));
}

bool Carries(const PublishedPort& port, bool is_udp) {
  return Includes(port.protocol, is_udp ? Protocol::kUdp : Protocol::kTcp);
}

/// Whether guests of this network reach one of its public ports there.
bool IsPublic(const WantedNetwork& network, const Endpoint& outside) {
  const auto fits = [&](const PublishedPort& port) {
    return port.is_public && port.port.Contains(outside.port);
  };
  return std::ranges::contains(network.public_addresses, outside.address) &&
         std::ranges::any_of(network.published, fits);
}

bool LeadsToGuest(const WantedNetwork& network, const Endpoint& outside) {
  if (IsPublic(network, outside)) return true;
  if (outside.address == network.floating_gateway || outside.address == network.publish_address) {
    return std::ranges::any_of(network.published, [&](const PublishedPort& port) {
      return port.port.Contains(outside.port);
    });
  }
  return std::ranges::contains(network.floating, outside.address, &FloatingAddress::outside);
}

/// Returns the expression for the address that a guest has called. In a packet to a neighbour,
/// that address is already translated.
std::string Destination(const WantedNetwork& network, std::string_view family) {
  return fmt::format("{}{} daddr", network.isolated ? "ct original " : "", family);
}

/// `values` are those of the rules for IPv4.
Result<std::string> Ipv6GatewayRules(const WantedNetwork& network, const Ipv6Netblock& netblock,
                                     const WantedEgress& egress, json values,
                                     const Templates& templates) {
  // The LAN of the nodes has public addresses, but a name must not open it. nft masks the rest.
  json lans = json::array();
  for (const Ipv6Address& node : network.public_addresses6) lans.push_back(ToString(node) + "/64");
  values.update({{"mss", network.mtu - network.tunnel_overhead - kIpv6AndTcpHeaderBytes},
                 {"blocks", network.reach_blocks6},
                 {"internet_blocks", network.internet_blocks6},
                 {"not_internet", kNotInternet6},
                 {"destination", Destination(network, "ip6")},
                 {"own_addresses", lans},
                 {"netblock", ToString(netblock)},
                 {"gateway", ToString(netblock.AddressOf(network.gateway))},
                 {"has_way_out", egress.address6.has_value()}});
  std::string rules = TRY(templates.Render("gateway_guard.nft", InFamily(/*ipv6=*/true, values)));
  rules += TRY(templates.Render("gateway6.nft", values));
  return rules + TRY(RulesOfWaysIn(network, Ipv6Ports(network), egress, templates));
}

}  // namespace

Result<std::string> GatewayRules(const WantedNetwork& network, const Templates& templates,
                                 const WantedEgress& egress) {
  json floating = json::array();
  for (const FloatingAddress& pair : network.floating) {
    floating.push_back({{"outside", ToString(pair.outside)}, {"inside", ToString(pair.inside)}});
  }
  json routed = json::array();
  for (const IpAddress address : network.routed) routed.push_back(ToString(address));
  json names = json::array(), dns_servers = json::array(), own = {ToString(egress.floating)};
  for (const std::string& name : network.reach_names) names.push_back({{"set", SetOfName(name)}});
  for (const IpAddress server : network.dns_servers) dns_servers.push_back(ToString(server));
  if (egress.publish_address) own.push_back(ToString(*egress.publish_address));
  for (const std::string& subnet : network.node_subnets) own.push_back(subnet);
  const int shares = std::max(1, network.flows / kFlowsOfShare);
  const json values = {{"network", network.uuid.value},
                       {"mss", network.mtu - network.tunnel_overhead - kIpAndTcpHeaderBytes},
                       {"shares", shares},
                       {"flows_of_share", network.flows / shares},
                       {"restricted", network.restricted},
                       {"names", names},
                       {"blocks", network.reach_blocks},
                       {"internet", network.reaches_internet},
                       {"internet_blocks", network.internet_blocks},
                       {"not_internet", kNotInternet},
                       {"destination", Destination(network, "ip")},
                       {"isolated", network.isolated},
                       {"own_addresses", own},
                       {"dns_servers", dns_servers},
                       {"netblock", ToString(network.netblock)},
                       {"gateway", ToString(network.gateway)},
                       {"floating_gateway", ToString(*network.floating_gateway)},
                       {"flows", network.flows > 0 ? json(network.flows) : json(false)},
                       {"floats", !floating.empty()},
                       {"floating", floating},
                       {"routes", !routed.empty()},
                       {"routed", routed}};
  std::string rules = TRY(templates.Render("gateway_guard.nft", InFamily(/*ipv6=*/false, values)));
  rules += TRY(templates.Render("gateway.nft", values));
  rules += TRY(RulesOfWaysIn(network, Ipv4Ports(network), egress, templates));
  if (!network.netblock6) return rules;
  return rules + TRY(Ipv6GatewayRules(network, *network.netblock6, egress, values, templates));
}

bool IsOutdatedIpv6(const WantedNetwork& network, const Ipv6Flow& flow) {
  const Ipv6Netblock netblock = network.netblock6.value_or(Ipv6Netblock());
  const auto is_called = [&](const PublishedPort& port) {
    return port.is_public && port.port.Contains(flow.to.port);
  };
  if (!flow.inward)
    return flow.to.address == netblock.AddressOf(network.gateway) &&
           std::ranges::any_of(network.published, is_called);
  return std::ranges::none_of(network.published, [&](const PublishedPort& port) {
    return is_called(port) && Carries(port, flow.is_udp) &&
           port.Leads(flow.to.port, flow.led_to.port) &&
           flow.led_to.address == netblock.AddressOf(port.inside);
  });
}

bool IsOutdated(const WantedNetwork& network, const Flow& flow) {
  // It began before its destination led to a guest.
  if (!flow.inward && LeadsToGuest(network, flow.to)) return true;
  if (!flow.inward && flow.seen_from.address == flow.from.address) return false;
  const IpAddress outside = flow.inward ? flow.to.address : flow.seen_from.address;
  const IpAddress inside = flow.inward ? flow.led_to.address : flow.from.address;
  if (outside == network.floating_gateway || outside == network.publish_address ||
      (flow.inward && IsPublic(network, flow.to))) {
    const auto leads = [&](const PublishedPort& port) {
      return port.Leads(flow.to.port, flow.led_to.port) && Carries(port, flow.is_udp) &&
             port.inside == flow.led_to.address;
    };
    return flow.inward && std::ranges::none_of(network.published, leads);
  }
  return std::ranges::none_of(network.floating, [&](const FloatingAddress& pair) {
    return pair.outside == outside && pair.inside == inside && !BypassesSources(pair, flow);
  });
}

Result<std::string> EgressRules(const std::string& cluster_id, const WantedEgress& egress,
                                const Shield& shield, const Templates& templates) {
  json nodes = json::array();
  for (const IpAddress node : shield.nodes) nodes.push_back(ToString(node));
  json databases = json::array();
  for (const auto& [address, port] : shield.databases) {
    databases.push_back({{"address", ToString(address)}, {"port", port}});
  }
  json dns_servers = json::array();
  for (const IpAddress server : shield.dns_servers) dns_servers.push_back(ToString(server));
  json dns_nics = json::array();
  for (const std::string& nic : egress.dns_nics) dns_nics.push_back({{"dns_nic", nic}});
  // Older copies of egress.nft use all of them.
  const json values = {{"table", RulesTable(cluster_id)},
                       {"sources_table", SourcesTable(cluster_id)},
                       {"ways_out", GroupOfWaysOut(cluster_id)},
                       {"nic", egress.nic},
                       {"floating", ToString(egress.floating)},
                       {"router", egress.router},
                       {"masquerade", egress.masquerade},
                       {"has_neighbours", egress.has_neighbours},
                       {"has_nodes", !nodes.empty()},
                       {"nodes", nodes},
                       {"ipv6", shield.ipv6},
                       {"guests6", ToString(Ipv6Netblock::OfCluster(cluster_id))},
                       {"has_nodes6", !shield.nodes6.empty()},
                       {"nodes6", shield.nodes6},
                       {"database_ports", shield.database_ports},
                       {"has_databases", !databases.empty()},
                       {"databases", databases},
                       {"has_dns_nic", dns_nics},
                       {"dns_nics", dns_nics},
                       {"has_dns_servers", !dns_servers.empty()},
                       {"dns_servers", dns_servers}};
  return TRY(templates.Render("egress.nft", values)) + TRY(templates.Render("shield.nft", values));
}

Result<std::string> PublishRules(const std::string& cluster_id, const WantedEgress& egress,
                                 const std::vector<WantedNetwork>& networks,
                                 const Templates& templates) {
  if (!egress.publish_address || egress.nic.empty()) return std::string();
  PortMap<IpAddress> gateways;
  for (const WantedNetwork& network : networks) {
    if (!network.floating_gateway) continue;
    for (const PublishedPort& port : network.published) {
      gateways.Add(port.port, *network.floating_gateway);
    }
  }
  json values = GatewayValues(gateways);
  values.update({{"table", RulesTable(cluster_id)},
                 {"nic", egress.nic},
                 {"address", ToString(*egress.publish_address)}});
  return templates.Render("publish.nft", values);
}

Result<void> CheckNatTemplates(const Templates& templates) {
  WantedNetwork network;
  network.floating_gateway = IpAddress();
  TRY(GatewayRules(network, templates));
  network.floating.emplace_back();  // renders the optional sections as well
  network.routed.emplace_back();
  TRY(GatewayRules(network, templates));
  const Shield shield{.nodes = {{}}, .databases = {{}}, .dns_servers = {{}}};
  TRY(EgressRules("0", {.router = false, .masquerade = true, .dns_nics = {"vpn"}}, shield,
                  templates));
  TRY(EgressRules("0", {.router = true, .masquerade = false}, {}, templates));
  return {};
}

}  // namespace sf::net
