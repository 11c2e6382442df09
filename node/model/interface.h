// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/id.h"
#include "node/base/ipv6.h"
#include "node/types/interface.h"

namespace sf {

/// An owner's request for a published port.
struct PortSpec {
  int port = 0;
  int to = 0;
  bool is_public = false;
  std::optional<Sources> from = {};  ///< unset: as they are, or else all
  Protocol protocol = Protocol::kBoth;
  int last_port = 0;  ///< as in PublishedPort

  PortRange range() const { return {port, std::max(port, last_port)}; }
  PortRange target() const { return {to, std::max(to, last_port)}; }

  /// Whether `other` differs at most in its sources and protocol.
  bool Forwards(const PublishedPort& other) const {
    return range() == other.range() && to == other.to && is_public == other.is_public;
  }
  /// Whether `other` differs at most in its sources.
  bool Keeps(const PublishedPort& other) const {
    return Forwards(other) && protocol == other.protocol;
  }
  /// Returns the port as it will be, in place of those of `present` that it overlaps.
  PublishedPort InPlaceOf(const std::vector<PublishedPort>& present) const;
  /// Does the same, but a protocol that is open stays open. The protocols of a port share their
  /// other settings, so this is kConflict if those of an unnamed protocol would change.
  Result<PublishedPort> AddedTo(const std::vector<PublishedPort>& present) const;

  /// Returns kInvalid if it is a range without sources, and joins ports of `present` that have
  /// different ones.
  Result<void> CheckCanInherit(const std::vector<PublishedPort>& present) const;

  bool operator==(const PortSpec&) const = default;
};

/// Returns the request for a port that exists. It lifts no limit that the port gets meanwhile.
PortSpec SpecOf(const PublishedPort& port);

/// Returns the first of `ports` that has a number in `range`, or their end.
auto FindOverlap(auto& ports, PortRange range) {
  return std::ranges::find_if(ports,
                              [range](const auto& one) { return one.range().Overlaps(range); });
}

/// An owner's request for what is open at one interface. By default, nothing is.
struct IngressSpec {
  bool floating = false;
  std::optional<AdmittedPorts> open_ports = {};  ///< unset: as they are, or else all
  std::optional<Sources> floating_from = {};     ///< likewise
  std::vector<PortSpec> published = {};          ///< set after the lookup
};

/// An owner's request for one interface of an instance, as checked by the API.
struct InterfaceSpec : IngressSpec {
  std::string network_name;  ///< a name or a UUID, as requested
  NetworkId network;         ///< set after the lookup
  bool with_address = true;
  std::string address;  ///< empty: any free one
  std::string mac;      ///< empty: any
  std::string model = "virtio";

  IngressSpec& ingress() { return *this; }
};

/// All that is open at one interface to clients outside its network. By default, nothing is.
struct Ingress {
  std::string floating = {};      ///< its address outside; empty: none
  AdmittedPorts open_ports = {};  ///< of that address; empty: all
  Sources floating_from = Sources::All();
  std::vector<PublishedPort> published = {};

  bool is_closed() const { return floating.empty() && published.empty(); }
  bool operator==(const Ingress&) const = default;
};

/// A NIC of an instance in one network. It is created with its instance or added later, and deleted
/// with it. An added one is initial until its node has plugged it in, and in error if that failed.
struct Interface : Ingress {
  InterfaceId uuid;
  NetworkId network;
  InstanceId instance;
  int order = 0;  ///< position in the instance, from 0
  std::string mac;
  std::string ipv4;  ///< empty: none
  std::string model;
  std::string state = "created";  ///< initial, created, error or deleted
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
  std::optional<Ipv6Netblock> netblock6 = {};  ///< of its network
  bool is_mac_chosen = false;                  ///< A request has named it.

  Ingress& ingress() { return *this; }
  const Ingress& ingress() const { return *this; }
  bool operator==(const Interface&) const = default;
};

std::optional<Ipv6Address> Ipv6Of(const Interface& interface);

std::vector<PublishedPort> PublishedPortsOf(const std::vector<Interface>& interfaces);

/// Returns the request that keeps `open` as it is.
IngressSpec SpecOf(const Ingress& open);
/// Returns the request for an interface that exists.
InterfaceSpec SpecOf(const Interface& interface);

/// For each of the `wanted` interfaces of a successor, the one in `old` whose addresses it keeps,
/// or null. That one is in the same network.
std::vector<const Interface*> MatchInterfaces(const std::vector<Interface>& old,
                                              const std::vector<InterfaceSpec>& wanted);

/// Gives each of the `wanted` ports that names no sources those that it has in `old`, so that they
/// survive if it is published anew, even in another network.
void KeepPortSources(const std::vector<Interface>& old, std::vector<InterfaceSpec>& wanted);

/// Gives each of the `wanted` floating addresses that names no ports or sources those of its
/// predecessor in `old`, so that they also survive a move to another network. An interface that did
/// not float before succeeds the one whose position it takes. Does the same for published ports.
/// Returns the positions of the floating addresses that are additional, and so inherit no ports.
std::vector<std::size_t> KeepRestrictions(const std::vector<Interface>& old,
                                          std::vector<InterfaceSpec>& wanted);

/// Converts `text` to the stored form, lower case with colons. Empty if it is not the MAC address
/// of a single station.
std::string CanonicalMac(std::string_view text);

}  // namespace sf
