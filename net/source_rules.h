// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "net/netlink_flows.h"
#include "net/services_spec.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::net {

/// The ways into a network in one family.
struct WaysIn {
  std::optional<Ipv6Netblock> netblock6 = {};  ///< none for IPv4
  std::vector<PublishedPort> published = {};
  std::vector<FloatingAddress> floating = {};
  std::vector<std::string> outside = {};  ///< of all ports; the gateway's address comes first
  std::vector<std::string> nodes = {};    ///< of public ports

  /// Returns a guest's address in this family.
  std::string Guest(IpAddress ipv4) const {
    return netblock6 ? ToString(netblock6->AddressOf(ipv4)) : ToString(ipv4);
  }
  /// Returns each address at which a client may call a port.
  std::vector<std::string> PortAddresses() const;
  /// Whether the flows of this guest leave by a floating address, and not by the gateway's.
  bool Floats(IpAddress guest) const;
};

/// Whether `flow`, which uses this floating address, keeps a port of the guest open to a client
/// that is not among its sources. See the chain "change_port" of sources.nft.
bool BypassesSources(const FloatingAddress& pair, const Flow& flow);

/// Renders sources.nft for the gateway of `network`. It is empty if all `ways` are open to all.
Result<std::string> SourceRules(const WantedNetwork& network, const WaysIn& ways,
                                const WantedEgress& egress, const Templates& templates);

}  // namespace sf::net
