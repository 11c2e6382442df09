// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <span>

#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf {

/// A block of IPv4 addresses that no host offers to others (RFC 6890).
struct ReservedNetblock {
  const char* netblock;
  const char* what;
};

/// Does not include private networks.
std::span<const ReservedNetblock> ReservedNetblocks();

/// kInvalid, with the reason, if `block` overlaps a reserved one: its addresses would not work.
Result<void> CheckNotReserved(const Netblock& block);

/// These blocks are not part of the internet: no name in a list of what guests may reach opens
/// them. Those of IPv6 leave only 2000::/3.
inline constexpr std::array kNotInternet = {"0.0.0.0/8",     "10.0.0.0/8",     "100.64.0.0/10",
                                            "127.0.0.0/8",   "169.254.0.0/16", "172.16.0.0/12",
                                            "192.168.0.0/16"};
inline constexpr std::array kNotInternet6 = {"::/3", "4000::/2", "8000::/1"};

}  // namespace sf
