// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include <fmt/ranges.h>

namespace sf {

/// Filters know the gateway of each private network by this address. With IPv6, it also keeps the
/// identity of the router and of the DHCP server through a takeover.
inline constexpr std::array<std::uint8_t, 6> kGatewayMac = {0x02, 0x53, 0x46, 0x47, 0x57, 0x01};

inline std::string GatewayMacText() { return fmt::format("{:02x}", fmt::join(kGatewayMac, ":")); }

}  // namespace sf
