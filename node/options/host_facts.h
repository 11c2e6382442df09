// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "net/link.h"
#include "node/base/netblock.h"

namespace sf {

/// Properties of this host, on which some defaults depend.
struct HostFacts {
  std::string name;
  /// The source address of the default route, else OnlyAddress(), else empty.
  std::string address;
  std::map<std::string, std::string> nic_by_address;  ///< IPv4, without loopback.
  std::string egress_nic = {};                        ///< the default route's; may be empty
  unsigned cores = 1;
  std::vector<IpAddress> dns_servers = {};  ///< FindDnsServers()
};

HostFacts ReadHostFacts();

/// These read only `egress_nic` and `dns_servers`, which is cheap also on a host with many links.
std::string DefaultRouteNic();
std::vector<IpAddress> HostDnsServers();

/// Whether this link exists, and has an IPv4 address.
bool NicHasAddress(const std::string& nic);

/// The address at which other hosts reach this one, if there is exactly one. Ignores bridges that
/// join only guests or containers, as those of Docker and libvirt do, and link-local addresses
/// (169.254.0.0/16), because a host has both even before its network is up.
std::string OnlyAddress(const std::vector<net::Link>& links,
                        const std::vector<net::LinkAddress>& addresses);

/// Finds name servers for guests: those with an IPv4 address that other hosts can reach, so not a
/// caching stub of this host. They come from the first of these files that has any, in its order.
/// The files have the format of resolv.conf(5).
std::vector<IpAddress> FindDnsServers(const std::vector<std::filesystem::path>& files);

/// 0 if there is no such link.
int MtuOf(const std::string& nic);

/// Whether a socket can be bound to this IPv4 address now.
bool IsOwnAddress(const std::string& address);

/// All present IPv4 and IPv6 addresses of this host, as text.
std::set<std::string> ReadOwnAddresses();

}  // namespace sf
