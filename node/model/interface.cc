// SPDX-License-Identifier: Apache-2.0
#include "node/model/interface.h"

#include <algorithm>
#include <cctype>

#include "node/types/error.h"

namespace sf {
namespace {

bool Restricts(const PublishedPort& port, PortRange range) {
  return port.range().Overlaps(range) && !port.from.is_all();
}

/// A range inherits the limit of any port in it, so that none of them opens.
std::optional<Sources> SourcesOf(const std::vector<PublishedPort>& ports, PortRange range) {
  for (const PublishedPort& port : ports) {
    if (Restricts(port, range)) return port.from;
  }
  return std::nullopt;
}

/// If the ports are not in `network`, a limit that they have in any other one counts.
std::optional<Sources> SourcesOf(const std::vector<Interface>& interfaces, const NetworkId& network,
                                 PortRange range) {
  for (const Interface& nic : interfaces) {
    for (const PublishedPort& port : nic.published) {
      if (nic.network == network && port.range().Contains(range)) return SpecOf(port).from;
    }
  }
  return SourcesOf(PublishedPortsOf(interfaces), range);
}

}  // namespace

PublishedPort PortSpec::InPlaceOf(const std::vector<PublishedPort>& present) const {
  const auto sources = from ? from : SourcesOf(present, range());
  return {port, to, is_public, sources.value_or(Sources::All()), protocol, last_port};
}

Result<void> PortSpec::CheckCanInherit(const std::vector<PublishedPort>& present) const {
  if (from || range().is_single() || std::ranges::contains(present, range(), &PublishedPort::range))
    return {};
  const auto inherited = SourcesOf(present, range());
  for (const PublishedPort& other : present) {
    if (!Restricts(other, range()) || other.from == inherited) continue;
    return WrongField(
        "ports", "has the range {}, whose ports now have different sources; give it its own from",
        ToString(range()));
  }
  return {};
}

Result<PublishedPort> PortSpec::AddedTo(const std::vector<PublishedPort>& present) const {
  PublishedPort added = InPlaceOf(present);
  const auto old = std::ranges::find(present, range(), &PublishedPort::range);
  if (old == present.end()) return added;
  const auto unnamed = Without(old->protocol, protocol);
  if (unnamed && (!Forwards(*old) || added.from != old->from)) {
    return Fail(Code::kConflict,
                "port {0}{1} is published with other settings, and TCP and UDP share them; omit "
                "the protocol to change both, or unpublish {0}{1} first",
                ToString(range()), SuffixOf(*unnamed));
  }
  added.protocol = Union(protocol, old->protocol);
  return added;
}

PortSpec SpecOf(const PublishedPort& port) {
  return {port.port,      port.to,
          port.is_public, port.from.is_all() ? std::nullopt : std::optional(port.from),
          port.protocol,  port.last_port};
}

std::optional<Ipv6Address> Ipv6Of(const Interface& interface) {
  if (!interface.netblock6) return std::nullopt;
  const auto ipv4 = IpAddress::Parse(interface.ipv4);
  return ipv4 ? std::optional(interface.netblock6->AddressOf(*ipv4)) : std::nullopt;
}

std::vector<PublishedPort> PublishedPortsOf(const std::vector<Interface>& interfaces) {
  std::vector<PublishedPort> ports;
  for (const Interface& nic : interfaces) ports.append_range(nic.published);
  return ports;
}

IngressSpec SpecOf(const Ingress& open) {
  IngressSpec spec{.floating = !open.floating.empty()};
  if (!open.open_ports.empty()) spec.open_ports = open.open_ports;
  if (!open.floating_from.is_all()) spec.floating_from = open.floating_from;
  for (const PublishedPort& port : open.published) spec.published.push_back(SpecOf(port));
  return spec;
}

InterfaceSpec SpecOf(const Interface& interface) {
  InterfaceSpec spec;
  spec.ingress() = SpecOf(interface.ingress());
  spec.network_name = interface.network.value;
  spec.network = interface.network;
  spec.with_address = !interface.ipv4.empty();
  spec.address = interface.ipv4;
  spec.mac = interface.mac;
  spec.model = interface.model;
  return spec;
}

std::vector<const Interface*> MatchInterfaces(const std::vector<Interface>& old,
                                              const std::vector<InterfaceSpec>& wanted) {
  std::vector<const Interface*> matches(wanted.size(), nullptr);
  // An interface that is named by its address or MAC address is matched before any other.
  for (const bool by_address : {true, false}) {
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const InterfaceSpec& spec = wanted[i];
      const auto fits = [&](const Interface& nic) {
        const bool is_named =
            spec.mac == nic.mac || (spec.with_address && spec.address == nic.ipv4);
        return nic.network == spec.network && spec.with_address != nic.ipv4.empty() &&
               (is_named || !by_address) && !std::ranges::contains(matches, &nic);
      };
      const auto found = std::ranges::find_if(old, fits);
      if (matches[i] == nullptr && found != old.end()) matches[i] = &*found;
    }
  }
  return matches;
}

void KeepPortSources(const std::vector<Interface>& old, std::vector<InterfaceSpec>& wanted) {
  for (InterfaceSpec& nic : wanted) {
    for (PortSpec& port : nic.published) {
      if (!port.from) port.from = SourcesOf(old, nic.network, port.range());
    }
  }
}

std::vector<std::size_t> KeepRestrictions(const std::vector<Interface>& old,
                                          std::vector<InterfaceSpec>& wanted) {
  KeepPortSources(old, wanted);
  const auto matches = MatchInterfaces(old, wanted);
  const auto keeps_its_address = [&](const Interface* nic) {
    const auto heir = std::ranges::find(matches, nic);
    return heir != matches.end() &&
           wanted[static_cast<std::size_t>(heir - matches.begin())].floating;
  };
  std::vector<std::size_t> additional;
  for (std::size_t i = 0; i < matches.size(); ++i) {
    InterfaceSpec& nic = wanted[i];
    const bool has_floated = matches[i] != nullptr && !matches[i]->floating.empty();
    const Interface* const before = !has_floated && i < old.size() ? &old[i] : matches[i];
    if (!nic.floating) continue;
    const InterfaceSpec kept = before == nullptr ? InterfaceSpec() : SpecOf(*before);
    if (!nic.floating_from) nic.floating_from = kept.floating_from;
    if (!has_floated && (!kept.floating || keeps_its_address(before))) {
      additional.push_back(i);
    } else if (!nic.open_ports) {
      nic.open_ports = kept.open_ports;
    }
  }
  return additional;
}

std::string CanonicalMac(std::string_view text) {
  constexpr std::size_t kLength = 17;
  if (text.size() != kLength) return {};
  std::string mac;
  for (std::size_t i = 0; i < kLength; ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (i % 3 == 2 ? c != ':' : std::isxdigit(c) == 0) return {};
    mac += static_cast<char>(std::tolower(c));
  }
  // The lowest bit of the first byte marks a group address, which no NIC has.
  const bool group = std::string_view("13579bdf").contains(mac[1]);
  return group || mac == "00:00:00:00:00:00" ? std::string() : mac;
}

}  // namespace sf
