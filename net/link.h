// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "node/base/ipv6.h"
#include "node/base/netblock.h"

// The kernel's links, and changes to them, as plain values. Code that decides needs no kernel, and
// code that carries out changes decides nothing.
namespace sf::net {

using Mac = std::array<std::uint8_t, 6>;

/// The MAC address of a VXLAN device's flood entries, which get frames for unknown receivers.
inline constexpr Mac kFlood = {};

/// The address of links that need one, but whose address is never a source or a destination. RFC
/// 7600 reserves it for that, so no provider offers a service there.
inline constexpr IpAddress kDummyAddress{0xc0000008};  // 192.0.0.8

/// The router has this address in each network, and the host on each way out.
inline constexpr Ipv6Address kLinkRouter{{0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
/// The other end of a way out has this address.
inline constexpr Ipv6Address kLinkPeer{{0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}};

/// The settings of a VXLAN device that cannot be changed later.
struct Vxlan {
  std::uint32_t vni = 0;
  IpAddress local;  ///< source address
  int nic = 0;      ///< the link by which it sends
  std::uint16_t port = 0;
  std::uint16_t source_port = 0;  ///< this one or the next, by the kernel's version; 0: any
  auto operator<=>(const Vxlan&) const = default;
};

struct Link {
  int index = 0;
  std::string name;
  std::string alias;
  std::string kind;  ///< "bridge", "vxlan", "veth", ...; empty for hardware
  int mtu = 0;
  int master = 0;
  std::uint32_t group = 0;
  Mac mac = {};
  bool up = false;
  bool link_local = false;     ///< whether it assigns itself an IPv6 address
  std::optional<Vxlan> vxlan;  ///< of a device that sends over IPv4, and only to entries
};

/// Frames for `mac` go to the node at `vtep`.
struct FdbEntry {
  int link = 0;
  Mac mac = kFlood;
  IpAddress vtep;
  auto operator<=>(const FdbEntry&) const = default;
};

/// An address of this host on a link, and its network.
struct LinkAddress {
  int link = 0;
  IpAddress address;
  int prefix_length = 32;
  auto operator<=>(const LinkAddress&) const = default;
};

// Links are created down and unconfigured, with an index that the caller chooses, so that further
// changes in the batch can refer to them. Not so a veth pair: its indices are in two namespaces.
// If a link is created without a MAC address, udev may replace the kernel's choice a moment later.

struct AddBridge {
  int index = 0;
  std::string name;
  auto operator<=>(const AddBridge&) const = default;
};
struct AddVxlan {
  int index = 0;
  std::string name;
  Vxlan vxlan;
  std::optional<Mac> mac = {};
  auto operator<=>(const AddVxlan&) const = default;
};
struct AddWireGuard {
  std::string name;
  auto operator<=>(const AddWireGuard&) const = default;
};
/// A pair with one end here and the other in the network namespace of process `peer_of`; 0 means
/// this process's own.
struct AddVeth {
  std::string name;
  std::string peer_name;
  pid_t peer_of = 0;
  int mtu = 0;
  std::optional<Mac> mac = {};
  std::optional<Mac> peer_mac = {};
  auto operator<=>(const AddVeth&) const = default;
};
/// Changes only what is set.
struct SetLink {
  int index = 0;
  std::optional<std::string> alias = {};
  std::optional<int> mtu = {};
  std::optional<int> master = {};
  std::optional<std::uint32_t> group = {};
  std::optional<bool> up = {};
  std::optional<Mac> mac = {};
  bool no_arp = false;  ///< true switches ARP off
  auto operator<=>(const SetLink&) const = default;
};
/// Stops the link from assigning itself an IPv6 address. Succeeds on a kernel without IPv6.
struct NoLinkLocal {
  int index = 0;
  auto operator<=>(const NoLinkLocal&) const = default;
};
struct RemoveLink {
  int index = 0;
  auto operator<=>(const RemoveLink&) const = default;
};
/// Removes all links of a group, in little more time than one takes: the kernel mostly waits until
/// no processor uses a removed link any more.
struct RemoveGroup {
  std::uint32_t group = 0;
  auto operator<=>(const RemoveGroup&) const = default;
};
struct AddFdbEntry {
  FdbEntry entry;
  auto operator<=>(const AddFdbEntry&) const = default;
};
struct RemoveFdbEntry {
  FdbEntry entry;
  auto operator<=>(const RemoveFdbEntry&) const = default;
};
struct AddAddress {
  int link = 0;
  IpAddress address;
  int prefix_length = 32;
  /// False if packets that are sent from here should have another source address.
  bool source = true;
  auto operator<=>(const AddAddress&) const = default;
};
/// Forwards packets that arrive by the link, whatever the host's other settings are.
struct Forward {
  int link = 0;
  auto operator<=>(const Forward&) const = default;
};
/// Changes an IPv4 setting of a link, such as IPV4_DEVCONF_RP_FILTER.
struct SetInet {
  int link = 0;
  int setting = 0;
  std::uint32_t value = 0;
  auto operator<=>(const SetInet&) const = default;
};
/// Routes no packet from the link `in` to another host, unless the packet has this bit in its mark.
struct RequireMark {
  std::string in;
  std::uint32_t bit = 0;
  bool ipv6 = false;
  auto operator<=>(const RequireMark&) const = default;
};
/// Routes by `table` the UDP packets that this host sends from port `from` or the next one to port
/// `to`. With table 0, it drops those that no such rule has routed.
struct PortRule {
  std::uint16_t from = 0, to = 0;
  std::uint32_t table = 0;
  bool present = true;  ///< false removes the rule
  auto operator<=>(const PortRule&) const = default;
};
/// Routes the packets with this mark by the table of the same number.
struct MarkRule {
  std::uint32_t mark = 0;
  bool present = true;  ///< false removes the rule
  bool ipv6 = false;
  auto operator<=>(const MarkRule&) const = default;
};
/// `via` need not be in a network of the link (onlink). Without it, all of `to` is on the link.
/// Routes to the same addresses replace each other, unless their `metric` differs; the lowest is
/// used.
struct AddRoute {
  Netblock to;
  int link = 0;
  std::optional<IpAddress> via = {};
  std::uint32_t metric = 0;
  std::uint32_t table = 0;  ///< 0: the main one
  auto operator<=>(const AddRoute&) const = default;
};
struct RemoveRoute {
  Netblock to;
  int link = 0;
  auto operator<=>(const RemoveRoute&) const = default;
};
/// Answers ARP for `address` on `link`, although another host has it.
struct AddProxyNeighbour {
  int link = 0;
  IpAddress address;
  auto operator<=>(const AddProxyNeighbour&) const = default;
};
struct RemoveProxyNeighbour {
  int link = 0;
  IpAddress address;
  auto operator<=>(const RemoveProxyNeighbour&) const = default;
};
/// Sends up to three ARP requests for `address`, so that all hosts on `link` learn this host's.
struct AskForNeighbour {
  int link = 0;
  IpAddress address;
  auto operator<=>(const AskForNeighbour&) const = default;
};
/// Adds an address in a /64. It works at once, because the kernel looks for no duplicate.
struct AddIpv6Address {
  int link = 0;
  Ipv6Address address;
  auto operator<=>(const AddIpv6Address&) const = default;
};
struct AddIpv6Route {
  Ipv6Netblock to = {};
  int link = 0;
  std::optional<Ipv6Address> via = {};
  std::uint32_t table = 0;  ///< 0: the main one
  auto operator<=>(const AddIpv6Route&) const = default;
};

using Change =
    std::variant<AddBridge, AddVxlan, AddWireGuard, AddVeth, SetLink, NoLinkLocal, RemoveLink,
                 RemoveGroup, AddFdbEntry, RemoveFdbEntry, AddAddress, Forward, SetInet,
                 RequireMark, PortRule, MarkRule, AddRoute, RemoveRoute, AddProxyNeighbour,
                 RemoveProxyNeighbour, AskForNeighbour, AddIpv6Address, AddIpv6Route>;

}  // namespace sf::net
