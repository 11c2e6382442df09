// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/base/ipv6.h"

// Reads what IPv6 this host has.
namespace sf::net {

/// The kernel switches IPv6 off on a link with a lower MTU.
inline constexpr int kLeastIpv6Mtu = 1280;

bool KernelHasIpv6();

/// Returns the addresses of all links, except for loopback and link-local ones.
std::set<Ipv6Address> OwnIpv6Addresses();

/// Returns the address at which others reach this host on `nic`. It prefers a public and lasting
/// one. There is none unless a default route leaves by that link.
std::optional<Ipv6Address> PublicIpv6Address(const std::string& nic);

}  // namespace sf::net
