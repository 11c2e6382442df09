// SPDX-License-Identifier: Apache-2.0
#include "net/source_rules.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "net/nat_rules.h"
#include "net/port_map.h"

namespace sf::net {
namespace {

using nlohmann::json;

/// The netblocks of a cluster's networks share so many bits: see Ipv6Netblock::OfCluster().
constexpr int kClusterPrefixLength = 40;

template <class Block, class Address>
bool Admits(const std::vector<Block>& blocks, const Address& address) {
  return std::ranges::any_of(blocks, [&](const Block& block) { return block.Contains(address); });
}

/// Mustache cannot ask whether a list is empty, and nft refuses an empty set.
void SetList(json& values, const std::string& name, json list) {
  values["has_" + name] = !list.empty();
  values[name] = std::move(list);
}

template <class T>
json Texts(const std::vector<T>& all) {
  json texts = json::array();
  for (const T& one : all) texts.push_back(ToString(one));
  return texts;
}

/// Returns the addresses in `network` whose packets leave it with a source among `blocks`.
std::vector<IpAddress> AdmittedNeighbours(const WantedNetwork& network,
                                          const std::vector<Netblock>& blocks) {
  std::map<IpAddress, std::optional<IpAddress>> outside;
  for (const DhcpHost& host : network.hosts) outside[host.address] = network.floating_gateway;
  for (const FloatingAddress& pair : network.floating) outside[pair.inside] = pair.outside;
  for (const IpAddress routed : network.routed) outside[routed] = routed;
  std::vector<IpAddress> admitted;
  for (const auto& [inside, source] : outside) {
    if (source && Admits(blocks, *source)) admitted.push_back(inside);
  }
  return admitted;
}

json Ipv4List(const WantedNetwork& network, const SourceList& from) {
  json values = {{"admits_guests", false}};
  SetList(values, "blocks", Texts(from.ipv4));
  SetList(values, "neighbours", Texts(AdmittedNeighbours(network, from.ipv4)));
  return values;
}

/// All guests of the cluster leave with the address of this host.
json Ipv6List(const Ipv6Netblock& netblock, const WantedEgress& egress, const SourceList& from) {
  // nft clears the bits after the prefix.
  json values = {
      {"guests6", fmt::format("{}/{}", ToString(netblock.network), kClusterPrefixLength)},
      {"admits_guests", egress.address6 && Admits(from.ipv6, *egress.address6)}};
  SetList(values, "blocks", Texts(from.ipv6));
  return values;
}

/// Numbers the lists, so that equal ones share their chains.
struct Lists {
  std::map<SourceList, std::size_t> numbers;

  std::optional<std::size_t> NumberOf(const std::optional<SourceList>& list) {
    if (!list) return std::nullopt;
    return numbers.try_emplace(*list, numbers.size()).first->second;
  }
};

/// The way in by which a port of a guest is reached.
struct Service {
  std::optional<std::size_t> list;  ///< none: anybody may connect, or another rule decides
  bool is_in_range = false;
};

/// The keys that lead to each list. See sources.nft.
struct Limits {
  json addresses = json::array();
  PortMap<std::size_t> ports;
  std::map<Protocol, std::map<IpAddress, PortMap<Service>>> services;  ///< for TCP and for UDP
  json open_guests = json::array();

  /// If several ways lead to one port of a guest, the first one decides.
  void AddService(IpAddress guest, const OpenPort& port, std::optional<std::size_t> list) {
    for (const Protocol one : {Protocol::kTcp, Protocol::kUdp}) {
      if (Includes(port.protocol, one))
        services[one][guest].Add(port.port, {list, !port.port.is_single()});
    }
  }
};

void AddFloatingAddresses(const WaysIn& ways, Lists& lists, Limits& limits) {
  for (const FloatingAddress& pair : ways.floating) {
    const auto list = lists.NumberOf(pair.from);
    // A port that is named by itself keeps its stricter rule inside a range.
    AdmittedPorts ports = Explicit(pair.open_ports);
    std::ranges::stable_partition(ports, &PortRange::is_single, &OpenPort::port);
    for (const OpenPort& open : ports)
      limits.AddService(pair.inside, open, pair.open_ports.empty() ? std::nullopt : list);
    if (!pair.from || !list) continue;
    limits.addresses.push_back({{"outside", ToString(pair.outside)}, {"list", *list}});
    if (!pair.open_ports.empty()) continue;
    json guest = {
        {"inside", ToString(pair.inside)}, {"outside", ToString(pair.outside)}, {"list", *list}};
    SetList(guest, "blocks", Texts(pair.from->ipv4));
    limits.open_guests.push_back(std::move(guest));
  }
}

// A group has its port once for each member. If several ports lead to one service, ports.nft
// resumes its connections at the first.
void AddPublishedPorts(const WaysIn& ways, Lists& lists, Limits& limits) {
  for (const PublishedPort& port : ways.published) {
    const auto list = lists.NumberOf(port.from);
    if (list) limits.ports.Add(port.port, *list);
    limits.AddService(port.inside, {port.to, port.protocol}, list);
  }
}

json LimitedServices(const WaysIn& ways, const std::map<IpAddress, PortMap<Service>>& by_guest) {
  json limited = json::array();
  for (const auto& [guest, services] : by_guest) {
    for (const auto& [port, service] : services) {
      if (!service.list) continue;
      limited.push_back({{"inside", ways.Guest(guest)},
                         {"port", ToString(port)},
                         {"list", *service.list},
                         {"is_in_range", service.is_in_range}});
    }
  }
  return limited;
}

}  // namespace

std::vector<std::string> WaysIn::PortAddresses() const {
  std::vector<std::string> addresses = outside;
  addresses.insert(addresses.end(), nodes.begin(), nodes.end());
  return addresses;
}

bool WaysIn::Floats(IpAddress guest) const {
  return std::ranges::contains(floating, guest, &FloatingAddress::inside);
}

bool BypassesSources(const FloatingAddress& pair, const Flow& flow) {
  return pair.from && pair.open_ports.empty() && flow.is_udp && !flow.inward &&
         flow.seen_from.port == flow.from.port && !Admits(pair.from->ipv4, flow.to.address);
}

Result<std::string> SourceRules(const WantedNetwork& network, const WaysIn& ways,
                                const WantedEgress& egress, const Templates& templates) {
  Lists lists;
  Limits limits;
  AddFloatingAddresses(ways, lists, limits);
  AddPublishedPorts(ways, lists, limits);
  if (lists.numbers.empty()) return std::string();

  json values = {{"network", network.uuid.value}, {"outside", ways.PortAddresses()}};
  for (const auto& [from, number] : lists.numbers) {
    json list = ways.netblock6 ? Ipv6List(*ways.netblock6, egress, from) : Ipv4List(network, from);
    list["number"] = number;
    values["lists"].push_back(std::move(list));
  }
  SetList(values, "addresses", limits.addresses);
  json ports = json::array();
  for (const auto& [port, list] : limits.ports)
    ports.push_back({{"port", ToString(port)}, {"list", list}});
  SetList(values, "ports", std::move(ports));
  values["protocols"] = json::array();
  for (const auto& [protocol, by_guest] : limits.services) {
    const json services = LimitedServices(ways, by_guest);
    if (!services.empty())
      values["protocols"].push_back({{"protocol", ToString(protocol)}, {"services", services}});
  }
  SetList(values, "open_guests", limits.open_guests);
  return templates.Render("sources.nft", InFamily(ways.netblock6.has_value(), values));
}

}  // namespace sf::net
