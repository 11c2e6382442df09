// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "net/netlink.h"
#include "net/services_spec.h"
#include "node/base/result.h"

// Gives the gateway of a network with IPv6 its addresses and routes. It only routes, because
// netblocks never overlap. The host translates (shield.nft).
namespace sf::net {

/// These are a gateway's links to its network and to the host.
inline constexpr char kInside[] = "eth0";
inline constexpr char kOutside[] = "out0";
inline constexpr std::uint32_t kFilteredMark = 0x40000000;  ///< see gateway_guard.nft

/// Call it in the gateway's namespace, when its links are up.
Result<void> StartIpv6Gateway(Netlink& inside, const WantedNetwork& network);

/// Call it in the host's namespace, when the host's rules are loaded. Until then, the gateway finds
/// no router on `way_out`.
Result<void> OpenIpv6WayOut(Netlink& host, const std::string& way_out,
                            const Ipv6Netblock& netblock);

}  // namespace sf::net
