// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "net/netlink_flows.h"
#include "node/base/result.h"

// A new gateway knows no flows, so a guest that only receives would wait for ever. Its host
// therefore notes its connections (connections.nft), and sends it a keepalive for each one in the
// peer's name. The guest's answer restores the translation, or fetches a reset.
namespace sf::net {

template <class Address>
struct ConnectionOf {
  std::string mac;
  EndpointOf<Address> guest;
  EndpointOf<Address> peer;
  bool operator==(const ConnectionOf&) const = default;
};
using GuestConnection = ConnectionOf<IpAddress>;

/// The name of the table of connections.nft.
std::string ConnectionsTable(const std::string& cluster_id);

/// Reads the elements of that table's set, as Nftables::List() returns it.
std::vector<GuestConnection> ParseConnections(const nlohmann::json& set);

/// An IP packet from the peer with SYN and ACK. The guest answers with an ACK and changes nothing
/// (RFC 5961, 4.2). A bare ACK would not pass a NAT inside the guest: its sequence number is
/// outside the window, so conntrack calls it invalid.
std::string KeepalivePacket(const GuestConnection& connection);
std::string KeepalivePacket(const ConnectionOf<Ipv6Address>& connection);

/// Maps the MAC addresses of guests to the indices of their bridges.
using GuestBridges = std::map<std::string, int>;

/// Sends one for each connection of these guests. Thread: worker (blocks).
Result<void> SendKeepalives(const std::string& cluster_id, const GuestBridges& guests);

/// Forgets the connections of all other guests. Thread: worker (blocks).
Result<void> PruneConnections(const std::string& cluster_id, const GuestBridges& guests);

}  // namespace sf::net
