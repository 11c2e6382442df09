// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/link.h"
#include "net/packet_filter.h"
#include "node/base/result.h"

// The operator's bridges lead to a LAN, and may carry the host's own address. A bridge takes the
// lowest MAC address and MTU of its ports, so our ports have kLanPortMac and LanPortMtu().
namespace sf::net {

/// The highest unicast address. No frame has it as its source, so ports can share it.
inline constexpr Mac kLanPortMac = {0xfe, 0xff, 0xff, 0xff, 0xff, 0xff};

/// Finds a bridge among the host's `links`, which are keyed by name. kNotReady if it is missing, or
/// if a port of ours would change it.
Result<Link> FindLanBridge(const std::map<std::string, Link>& links, const std::string& name);

/// Returns why guests cannot use this bridge now. It is empty if they can.
std::string LanBridgeProblem(const std::map<std::string, Link>& links, const std::string& name);

/// Returns an MTU that does not lower that of `bridge`, also after the operator has raised the MTU
/// of its other ports.
int LanPortMtu(const std::map<std::string, Link>& links, const Link& bridge);

/// The MAC address of the network node on a LAN. Several networks may share a LAN, so each has its
/// own, the same on every node.
Mac LanServiceMac(std::uint32_t vni);

struct LanBridge {
  std::string name;
  std::string problem;                    ///< see LanBridgeProblem()
  std::vector<IpAddress> addresses = {};  ///< of the host
};

/// Returns the bridges that we did not make.
Result<std::vector<LanBridge>> ReadLanBridges();

/// Returns the rule of the host's firewall that drops packets which only cross `bridge`, if there
/// is one. The kernel shows them to the firewall while bridge-nf-call-iptables is set.
Result<std::optional<Rejection>> FindBridgeFilter(const std::string& bridge,
                                                  const Netblock& netblock);

}  // namespace sf::net
