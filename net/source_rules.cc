// SPDX-License-Identifier: Apache-2.0
#include "net/source_rules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "net/nat_rules.h"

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

  std::size_t NumberOf(const SourceList& list) {
    return numbers.try_emplace(list, numbers.size()).first->second;
  }
};

/// The keys that lead to each list. See sources.nft.
struct Limits {
  json addresses = json::array();
  json ports = json::array();
  std::map<Protocol, json> services;  ///< for TCP and for UDP
  json open_guests = json::array();
};

constexpr std::array kEachProtocol = {Protocol::kTcp, Protocol::kUdp};

void AddFloatingAddresses(const WaysIn& ways, Lists& lists, Limits& limits) {
  for (const FloatingAddress& pair : ways.floating) {
    if (!pair.from) continue;
    const std::size_t list = lists.NumberOf(*pair.from);
    const std::string inside = ToString(pair.inside);
    limits.addresses.push_back({{"outside", ToString(pair.outside)}, {"list", list}});
    if (pair.open_ports.empty()) {
      json guest = {{"inside", inside}, {"outside", ToString(pair.outside)}, {"list", list}};
      SetList(guest, "blocks", Texts(pair.from->ipv4));
      limits.open_guests.push_back(std::move(guest));
    }
    for (const OpenPort& open : std::set(pair.open_ports.begin(), pair.open_ports.end())) {
      for (const Protocol one : kEachProtocol) {
        if (Includes(open.protocol, one))
          limits.services[one].push_back({{"inside", inside}, {"port", open.port}, {"list", list}});
      }
    }
  }
}

bool IsOpenAtFloatingAddress(const WaysIn& ways, IpAddress guest, const OpenPort& port) {
  return std::ranges::any_of(ways.floating, [&](const FloatingAddress& pair) {
    return pair.inside == guest && LetsIn(pair.open_ports, port);
  });
}

// A group has its port once for each member. If several ports lead to one service, ports.nft
// resumes its connections at the first.
void AddPublishedPorts(const WaysIn& ways, Lists& lists, Limits& limits) {
  std::set<std::uint16_t> ports;
  std::set<std::pair<IpAddress, OpenPort>> services;
  for (const PublishedPort& port : ways.published) {
    if (port.from && ports.insert(port.port).second)
      limits.ports.push_back({{"port", port.port}, {"list", lists.NumberOf(*port.from)}});
    for (const Protocol one : kEachProtocol) {
      const OpenPort service{port.to, one};
      const bool resumes = Includes(port.protocol, one) &&
                           !IsOpenAtFloatingAddress(ways, port.inside, service) &&
                           services.emplace(port.inside, service).second;
      if (!resumes || !port.from) continue;
      limits.services[one].push_back({{"inside", ways.Guest(port.inside)},
                                      {"port", port.to},
                                      {"list", lists.NumberOf(*port.from)}});
    }
  }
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
  SetList(values, "ports", limits.ports);
  values["protocols"] = json::array();
  for (const auto& [protocol, services] : limits.services)
    values["protocols"].push_back({{"protocol", ToString(protocol)}, {"services", services}});
  SetList(values, "open_guests", limits.open_guests);
  return templates.Render("sources.nft", InFamily(ways.netblock6.has_value(), values));
}

}  // namespace sf::net
