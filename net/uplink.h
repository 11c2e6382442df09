// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace sf::net {

/// The values of NODE_EGRESS_NIC and DNS_SERVER. Detected ones can change while the daemon runs.
struct Uplink {
  std::string nic = {};         ///< empty: guests have no outbound access
  std::string dns_server = {};  ///< empty: guests get none
  bool operator==(const Uplink&) const = default;
};

}  // namespace sf::net
