// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/base/address_block.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf {

struct Ipv6Address {
  AnyAddress bytes = {};

  static Result<Ipv6Address> Parse(std::string_view text);
  auto operator<=>(const Ipv6Address&) const = default;
};

/// A block of IPv6 addresses: "2001:db8::/32". By default, it has all of them.
struct Ipv6Netblock {
  Ipv6Address network = {};
  int prefix_length = 0;

  /// kInvalid if it is not a netblock, also if bits after the prefix are set.
  static Result<Ipv6Netblock> Parse(std::string_view text);
  /// Returns the private /40 (RFC 4193) that contains all networks of a cluster.
  static Ipv6Netblock OfCluster(const std::string& cluster_id);
  /// Returns the /64 of a network. No two networks of a cluster overlap.
  static Ipv6Netblock OfNetwork(const std::string& cluster_id, std::uint32_t vni);

  bool Contains(const Ipv6Address& address) const;
  /// Returns the address of the guest or gateway that has `ipv4`, which becomes its last 32 bits.
  Ipv6Address AddressOf(IpAddress ipv4) const;
  auto operator<=>(const Ipv6Netblock&) const = default;
};

std::string ToString(const Ipv6Address& address);
std::string ToString(const Ipv6Netblock& netblock);

/// See node/base/fields.h.
Result<void> FromText(std::string_view text, Ipv6Netblock& netblock);

}  // namespace sf
