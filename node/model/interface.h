// SPDX-License-Identifier: Apache-2.0
#pragma once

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

  /// Whether `other` differs at most in its sources and protocol.
  bool Forwards(const PublishedPort& other) const {
    return port == other.port && to == other.to && is_public == other.is_public;
  }
  /// Whether `other` differs at most in its sources.
  bool Keeps(const PublishedPort& other) const {
    return Forwards(other) && protocol == other.protocol;
  }
  /// Returns the port as it will be, in place of the one of `present` with the same number.
  PublishedPort InPlaceOf(const std::vector<PublishedPort>& present) const;
  /// Does the same, but a protocol that is open stays open. The protocols of a port share their
  /// other settings, so this is kConflict if those of an unnamed protocol would change.
  Result<PublishedPort> AddedTo(const std::vector<PublishedPort>& present) const;

  bool operator==(const PortSpec&) const = default;
};

/// Returns the request for a port that exists. It lifts no limit that the port gets meanwhile.
PortSpec SpecOf(const PublishedPort& port);

/// An owner's request for one interface of an instance, as checked by the API.
struct InterfaceSpec {
  std::string network_name;  ///< a name or a UUID, as requested
  NetworkId network;         ///< set after the lookup
  bool with_address = true;
  std::string address;  ///< empty: any free one
  std::string mac;      ///< empty: any
  std::string model = "virtio";
  bool floating = false;
  std::optional<AdmittedPorts> open_ports = {};  ///< unset: as they are, or else all
  std::vector<PortSpec> published = {};          ///< set after the lookup
  std::optional<Sources> floating_from = {};     ///< unset: as they are, or else all
};

/// A NIC of an instance in one network. It is created with its instance or added later, and deleted
/// with it. An added one is initial until its node has plugged it in, and in error if that failed.
struct Interface {
  InterfaceId uuid;
  NetworkId network;
  InstanceId instance;
  int order = 0;  ///< position in the instance, from 0
  std::string mac;
  std::string ipv4;      ///< empty: none
  std::string floating;  ///< its address outside; empty: none
  std::string model;
  std::string state = "created";  ///< initial, created, error or deleted
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
  std::vector<PublishedPort> published = {};
  AdmittedPorts open_ports = {};               ///< of its floating address; empty: all
  std::optional<Ipv6Netblock> netblock6 = {};  ///< of its network
  Sources floating_from = Sources::All();
};

std::optional<Ipv6Address> Ipv6Of(const Interface& interface);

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
