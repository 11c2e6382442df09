// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>

#include "net/link.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf::net {

/// Asks the hosts behind `link` for these addresses, and returns the MAC addresses that answer for
/// each. The probes have no sender address (RFC 5227), so `link` needs none, and no cache changes.
///
/// Thread: worker (blocks for about a second).
Result<std::map<IpAddress, std::set<Mac>>> ProbeByArp(const Link& link,
                                                      const std::set<IpAddress>& addresses);

}  // namespace sf::net
