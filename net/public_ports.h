// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "net/mesh.h"
#include "net/port_map.h"
#include "templates/render.h"

namespace sf::net {

/// This node answers public ports by these values: see templates/public.nft.
struct WantedPublicPorts {
  /// Maps each port to the floating gateway behind it.
  PortMap<IpAddress> gateways = {};
  std::set<IpAddress> addresses = {};  ///< These are the public addresses of all nodes.
  std::set<IpAddress> peers = {};  ///< These are the other nodes, by their addresses in the mesh.
  /// This peer serves the networks. It is unset if no peer does.
  std::optional<IpAddress> holder = {};
  /// These are `gateways` and `addresses` for the networks with IPv6.
  PortMap<Ipv6Address> gateways6 = {};
  std::set<Ipv6Address> addresses6 = {};
};

/// Keeps the rules and routes by which this host answers public ports. They stay when the daemon
/// stops, so its restart interrupts nothing.
///
/// Thread: worker (blocks); one at a time.
class PublicPorts {
 public:
  PublicPorts(MeshSettings settings, const Templates& templates)
      : settings_(std::move(settings)), templates_(templates) {}

  /// Returns the wanted ports that programs of this host listen on. Those programs keep their
  /// ports. If no port is wanted, all rules are removed. Packets of clients arrive on `nic_name`.
  Result<std::set<std::uint16_t>> Keep(const WantedPublicPorts& wanted,
                                       const std::string& nic_name);

 private:
  Result<void> Clear();
  /// Makes the kernel forget the flows of ports whose gateway has changed, so that it translates
  /// them again.
  Result<void> ForgetOutdated(const WantedPublicPorts& answered);
  Result<void> Load(const std::string& rules, bool ipv6);

  const MeshSettings settings_;
  const Templates& templates_;
  WantedPublicPorts answered_;         ///< These were the ports at the last call.
  std::optional<std::string> loaded_;  ///< It is unset until the first call has succeeded.
  std::string listed_;                 ///< This is the kernel's listing of the loaded rules.
};

/// Returns the address at which others reach this host on `nic`: `preferred` if the link has it,
/// and otherwise the link's first address.
std::optional<IpAddress> AddressOnNic(const std::string& nic, IpAddress preferred);

/// Returns the addresses of all links, except for loopback addresses and kDummyAddress.
std::set<IpAddress> OwnIpv4Addresses();
/// Returns the subnets of the addresses of all links.
std::set<Netblock> OwnIpv4Subnets();

}  // namespace sf::net
