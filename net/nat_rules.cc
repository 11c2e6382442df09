// SPDX-License-Identifier: Apache-2.0
#include "net/nat_rules.h"

#include <algorithm>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

namespace sf::net {

using nlohmann::json;

constexpr std::size_t kClusterIdLetters = 8;
/// See the chain "cap" of gateway_guard.nft.
constexpr int kFlowsOfShare = 128;
constexpr int kIpAndTcpHeaderBytes = 40;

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

namespace {

/// The published ports by which clients must have reached these ports of guests. A guest with a
/// floating address may have been called there instead.
json ResumablePorts(const WantedNetwork& network) {
  json ports = json::array();
  for (const PublishedPort& port : network.published) {
    if (std::ranges::count(network.floating, port.inside, &FloatingAddress::inside) > 0) continue;
    ports.push_back({{"inside", ToString(port.inside)}, {"to", port.to}, {"port", port.port}});
  }
  return ports;
}

Result<std::string> PortRules(const WantedNetwork& network, const Templates& templates) {
  json guests = json::array();
  std::map<std::uint16_t, json> leads_to;
  for (const PublishedPort& port : network.published) {
    const json guest = {{"inside", ToString(port.inside)}, {"to", port.to}};
    guests.push_back(guest);
    json& all = leads_to[port.port];
    if (all.is_null()) all = json::array();
    if (port.leaving) continue;
    all.push_back(guest);
    all.back()["number"] = all.size() - 1;
  }
  json published = json::array();  // that lead to one guest
  json spread = json::array();     // and to several
  for (const auto& [port, all] : leads_to) {
    if (all.size() > 1) {
      spread.push_back({{"port", port}, {"count", all.size()}, {"turns", all}});
    } else if (!all.empty()) {
      published.push_back({{"port", port}, {"inside", all[0]["inside"]}, {"to", all[0]["to"]}});
    }
  }
  json guarded = json::array();
  json open = json::array();
  for (const FloatingAddress& pair : network.floating) {
    if (!pair.open_ports.empty()) guarded.push_back(ToString(pair.outside));
    for (const std::uint16_t port : pair.open_ports) {
      open.push_back({{"inside", ToString(pair.inside)}, {"port", port}});
    }
  }
  if (guests.empty() && guarded.empty()) return std::string();
  json outside = json::array({ToString(*network.floating_gateway)});
  if (network.publish_address) outside.push_back(ToString(*network.publish_address));
  json nodes = json::array();
  for (const IpAddress address : network.public_addresses) {
    nodes.push_back(ToString(address));
    outside.push_back(ToString(address));
  }
  std::set<std::uint16_t> public_ports;
  for (const PublishedPort& port : network.published) {
    if (port.is_public) public_ports.insert(port.port);
  }
  return templates.Render("ports.nft", {{"network", network.uuid.value},
                                        {"has_public", !nodes.empty()},
                                        {"nodes", nodes},
                                        {"public", public_ports},
                                        {"outside", outside},
                                        {"publishes", !published.empty()},
                                        {"published", published},
                                        {"spread", spread},
                                        {"floating_gateway", outside[0]},
                                        {"resumable", ResumablePorts(network)},
                                        {"has_guests", !guests.empty()},
                                        {"guests", guests},
                                        {"guards", !guarded.empty()},
                                        {"guarded", guarded},
                                        {"open", open}});
}

/// Whether guests of this network reach one of its public ports there.
bool IsPublic(const WantedNetwork& network, const Endpoint& outside) {
  const auto fits = [&](const PublishedPort& port) {
    return port.is_public && port.port == outside.port;
  };
  return std::ranges::count(network.public_addresses, outside.address) > 0 &&
         std::ranges::any_of(network.published, fits);
}

bool LeadsToGuest(const WantedNetwork& network, const Endpoint& outside) {
  if (IsPublic(network, outside)) return true;
  if (outside.address == network.floating_gateway || outside.address == network.publish_address) {
    return std::ranges::count(network.published, outside.port, &PublishedPort::port) > 0;
  }
  return std::ranges::count(network.floating, outside.address, &FloatingAddress::outside) > 0;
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
  const int shares = std::max(1, network.flows / kFlowsOfShare);
  const json values = {{"network", network.uuid.value},
                       {"mss", network.mtu - network.tunnel_overhead - kIpAndTcpHeaderBytes},
                       {"shares", shares},
                       {"flows_of_share", network.flows / shares},
                       {"restricted", network.restricted},
                       {"names", names},
                       {"blocks", network.reach_blocks},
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
  std::string rules = TRY(templates.Render("gateway_guard.nft", values));
  rules += TRY(templates.Render("gateway.nft", values));
  return rules + TRY(PortRules(network, templates));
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
      return port.port == flow.to.port && Endpoint{port.inside, port.to} == flow.led_to;
    };
    return flow.inward && std::ranges::none_of(network.published, leads);
  }
  return std::ranges::none_of(network.floating, [&](const FloatingAddress& pair) {
    return pair.outside == outside && pair.inside == inside;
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
                       {"has_databases", !databases.empty()},
                       {"databases", databases},
                       {"has_dns_servers", !dns_servers.empty()},
                       {"dns_servers", dns_servers}};
  return TRY(templates.Render("egress.nft", values)) + TRY(templates.Render("shield.nft", values));
}

Result<std::string> PublishRules(const std::string& cluster_id, const WantedEgress& egress,
                                 const std::vector<WantedNetwork>& networks,
                                 const Templates& templates) {
  if (!egress.publish_address || egress.nic.empty()) return std::string();
  std::map<std::uint16_t, IpAddress> gateways;
  for (const WantedNetwork& network : networks) {
    if (!network.floating_gateway) continue;
    for (const PublishedPort& port : network.published) {
      gateways.emplace(port.port, *network.floating_gateway);
    }
  }
  json published = json::array();
  for (const auto& [port, gateway] : gateways) {
    published.push_back({{"port", port}, {"gateway", ToString(gateway)}});
  }
  return templates.Render("publish.nft", {{"table", RulesTable(cluster_id)},
                                          {"nic", egress.nic},
                                          {"address", ToString(*egress.publish_address)},
                                          {"publishes", !published.empty()},
                                          {"published", published}});
}

Result<void> CheckNatTemplates(const Templates& templates) {
  WantedNetwork network;
  network.floating_gateway = IpAddress();
  TRY(GatewayRules(network, templates));
  network.floating.emplace_back();  // renders the optional sections as well
  network.routed.emplace_back();
  TRY(GatewayRules(network, templates));
  const Shield shield{.nodes = {{}}, .databases = {{}}, .dns_servers = {{}}};
  TRY(EgressRules("0", {.router = false, .masquerade = true}, shield, templates));
  TRY(EgressRules("0", {.router = true, .masquerade = false}, {}, templates));
  return {};
}

}  // namespace sf::net
