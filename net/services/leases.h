// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/services_spec.h"

namespace sf::net {

/// A line of dnsmasq's lease file.
struct DhcpLease {
  IpAddress address;  ///< For DHCPv6, the IPv4 address from which the leased one follows.
  bool ipv6 = false;
  std::string client;  ///< a MAC address, or a DUID for DHCPv6; hexadecimal, with colons
  std::uint32_t iaid = 0;
  bool operator==(const DhcpLease&) const = default;
};

/// The DUID of each DHCPv6 server. It never changes, so guests can renew after a takeover.
std::string ServerDuid();
/// A lease file that has only that DUID.
std::string EmptyLeaseFile();

/// Finds the leases of one dnsmasq that keep an address from its owner, or the name of a deleted
/// guest in DNS. It ignores addresses that no guest has had: an operator's template may have a
/// dynamic range.
class StaleLeases {
 public:
  /// Call it at the start, and after each change.
  void SetGuests(const std::vector<DhcpHost>& guests);
  /// `lease_file` may be cut short, because dnsmasq rewrites it in place.
  std::vector<DhcpLease> Find(std::string_view lease_file,
                              const std::optional<Ipv6Netblock>& netblock6);

 private:
  std::map<IpAddress, DhcpHost> owners_;  ///< without a MAC address if the owner is gone
  /// A lease of DHCPv6 does not name its guest. So an address that has changed its owner stays here
  /// until it has no lease.
  std::set<IpAddress> changed_;
};

}  // namespace sf::net
