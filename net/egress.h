// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/netlink.h"
#include "net/netlink_flows.h"
#include "net/nftables.h"
#include "net/packet_filter.h"
#include "net/port_map.h"
#include "net/services_spec.h"
#include "net/uplink.h"
#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf::net {

/// The name of each way out on the host begins like this, followed by the VNI.
inline constexpr char kWayOut[] = "sf-out-";

/// Whether the host forwards for others as well, as it does with Docker.
bool IsRouter();

/// Reads the host's links and settings for the way out by `nic`.
Result<WantedEgress> DescribeEgress(Netlink& netlink, const std::string& nic,
                                    const Netblock& floating);

/// Returns the links beside the egress NIC by which guests reach DNS servers, such as a VPN's.
std::vector<std::string> FindDnsNics(Netlink& netlink, const Uplink& uplink);

/// A guest's new connection to the outside, to find the rule of this host that blocks it.
Knock GuestsKnock(const WantedEgress& egress);
/// The rules that a node adds to the host's own while it serves networks, in nft's syntax. They
/// accept packets of guests in the chain that Docker reserves for others.
std::string RulesToCome();

/// The floating addresses need this on the host: the NIC, rules and announcements. It does not
/// depend on the networks behind them.
struct EgressWish {
  std::string cluster_id;
  WantedEgress egress;
  std::string rules;                  ///< net/nat_rules.h
  std::set<IpAddress> addresses;      ///< that are routed to this host
  PortMap<IpAddress> published = {};  ///< the gateway behind each port of the publish address
  bool operator==(const EgressWish&) const = default;
};

/// The host's part in NAT. It routes packets for floating addresses to their gateways, announces
/// these addresses to the outside, and lets the guests' traffic out.
///
/// The rules disappear with this object, and Clear() removes the rest. What a killed process leaves
/// has no effect: proxy ARP for addresses without a route, and rules for links that are gone.
///
/// Thread: the only one (blocks).
class Egress {
 public:
  /// `netlink` is the host's.
  explicit Egress(Netlink& netlink) : netlink_(netlink) {}

  /// Applies `wish`. If it has not changed, the kernel is only checked once a second.
  Result<void> Keep(const EgressWish& wish, BootTime now);
  bool has_rules() const { return rules_.has_value(); }

  /// Removes everything of this cluster, whichever process made it.
  Result<void> Clear(const std::string& cluster_id, const WantedEgress& egress);

 private:
  Result<void> Look(const EgressWish& wish, bool same);
  Result<void> KeepRules(const EgressWish& wish);
  void ForwardFromDnsNics(const WantedEgress& egress, bool wanted);
  Result<void> ReplaceRules(const std::string& rules);
  Result<void> KeepAnswers(const WantedEgress& egress, const std::set<IpAddress>& addresses);
  Result<void> Announce(const Link& nic, const std::set<IpAddress>& addresses);

  Netlink& netlink_;
  std::optional<Nftables> rules_;
  std::optional<EgressWish> kept_;
  BootTime next_look_ = {};
  Result<void> last_ = {};
  int announcements_left_ = 0;
  FileDescriptor announcer_;
};

}  // namespace sf::net
