// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>

#include "net/link.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf::net {

/// Asks the hosts behind `link` for these addresses, and returns the MAC addresses that answer for
/// each. Without a `sender` address (RFC 5227), `link` needs none, and no cache changes. But Linux
/// ignores such a probe for an address that it only routes.
///
/// Thread: worker (blocks for about a second).
Result<std::map<IpAddress, std::set<Mac>>> ProbeByArp(const Link& link,
                                                      const std::set<IpAddress>& addresses,
                                                      IpAddress sender = {});

}  // namespace sf::net
