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

/// An owner's request for one interface of an instance, as checked by the API.
struct InterfaceSpec {
  std::string network_name;  ///< a name or a UUID, as requested
  NetworkId network;         ///< set after the lookup
  bool with_address = true;
  std::string address;  ///< empty: any free one
  std::string mac;      ///< empty: any
  std::string model = "virtio";
  bool floating = false;
  std::optional<std::vector<int>> open_ports = {};  ///< unset: as they are, or else all
  std::vector<PublishedPort> published = {};        ///< set after the lookup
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
  std::vector<int> open_ports = {};            ///< of its floating address; empty: all
  std::optional<Ipv6Netblock> netblock6 = {};  ///< of its network
};

std::optional<Ipv6Address> Ipv6Of(const Interface& interface);

/// For each of the `wanted` interfaces of a successor, the one in `old` whose addresses it keeps,
/// or null. That one is in the same network.
std::vector<const Interface*> MatchInterfaces(const std::vector<Interface>& old,
                                              const std::vector<InterfaceSpec>& wanted);

/// Converts `text` to the stored form, lower case with colons. Empty if it is not the MAC address
/// of a single station.
std::string CanonicalMac(std::string_view text);

}  // namespace sf
