// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/netblock.h"

namespace sf::net {

/// The values of NODE_EGRESS_NIC and DNS_SERVER. Detected ones can change while the daemon runs.
struct Uplink {
  std::string nic = {};                     ///< empty: guests have no outbound access
  std::vector<IpAddress> dns_servers = {};  ///< in the order of preference; may be empty
  bool operator==(const Uplink&) const = default;
};

}  // namespace sf::net
