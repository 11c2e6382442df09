// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <compare>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "net/link.h"
#include "net/mesh.h"
#include "net/netlink.h"
#include "net/nftables.h"
#include "net/tap.h"
#include "node/base/id.h"
#include "node/base/netblock.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::net {

/// The host's end of a guest's NIC, and the addresses that the guest may use.
struct GuestNic {
  InterfaceId interface = {};
  InstanceId instance = {};
  Vni vni = 0;  ///< of its network
  int mtu = 0;
  std::string mac = {};                ///< lower case
  std::set<IpAddress> addresses = {};  ///< its own, and those that are routed to its network
  bool timed = false;                  ///< it may only send for as long as GuestNics::Allow() says
  std::optional<IpAddress> gateway = {};  ///< of a network with any_address: it may use all others
  bool has_ipv6 = false;                  ///< whether its network has
  std::optional<Ipv6Address> address6 = {};
  std::string lan_bridge = {};  ///< The tap joins this bridge of the operator instead of a mesh.
  /// On a LAN with any_address: it may use all addresses outside these blocks, which do not
  /// overlap.
  std::set<Netblock> reserved = {};
  bool isolated = false;  ///< It gets frames only from the gateway.
  auto operator<=>(const GuestNic&) const = default;
};

/// "sf-" and the first 12 digits of the interface's UUID: 15 characters, the maximum for a link.
std::string TapName(const InterfaceId& interface);

/// The nftables rules for packets from the guest of `nic`, in the cluster's table.
Result<std::string> NicRules(const std::string& cluster_id, const GuestNic& nic,
                             const Templates& templates);
/// Fails if the operator's own copy cannot be rendered.
Result<void> CheckNicTemplate(const Templates& templates);

/// The NICs of this host's guests: each has a tap device in the bridge of its network, with a chain
/// of rules that accepts only what its guest may send. In an isolated network, a second chain
/// decides what the guest gets.
///
/// The tap and its rules exist before QEMU opens the tap, and stay while the guest is off, so a
/// guest can never send without rules. Each call reads the kernel and changes only what differs.
/// Our taps have the alias "shakenfist CLUSTER INSTANCE/INTERFACE".
///
/// Thread: worker (blocks).
class GuestNics {
 public:
  GuestNics(std::string cluster_id, const Templates& templates)
      : cluster_id_(std::move(cluster_id)), templates_(templates) {}

  /// Creates or corrects the NICs. The bridges of meshes must exist. A NIC without its `lan_bridge`
  /// stays unplugged.
  Result<void> Make(std::span<const GuestNic> nics);
  /// The same, but only for NICs that have a tap and no rules. Returns their number.
  Result<std::size_t> RestoreRules(std::vector<GuestNic> nics);
  /// The same, but only for NICs on a LAN whose tap is in no bridge.
  Result<void> Reconnect(std::vector<GuestNic> nics);
  /// Removes the NICs of a deleted instance.
  Result<void> Remove(const InstanceId& instance);

  /// The taps and chains on this host, by the name of the tap.
  struct Present {
    bool table = false;  ///< whether the cluster's table exists
    std::set<std::string> chains;
    std::map<std::string, Link> taps;
  };
  Result<Present> Read();
  /// Creates or corrects `nics`, and removes all others. Read `present` before `nics`, so that a
  /// NIC that is created meanwhile is not removed.
  Result<void> Keep(std::span<const GuestNic> nics, const Present& present);

  /// Lets the guests behind these taps send for another `time`, and no others whose NICs are timed.
  /// The kernel counts the time, so they fall silent even if this process is stopped. Nothing:
  /// until the next call.
  Result<void> Allow(const std::set<std::string>& taps, std::optional<std::chrono::seconds> time);

 private:
  struct Chains {
    bool table = false;                        ///< whether the cluster's table exists
    std::map<std::string, std::string> marks;  ///< digests of loaded rules, by tap
    std::set<std::string> isolated;            ///< the taps that have the chain of isolated.nft
  };
  /// The missing parts of one NIC.
  struct Part {
    std::string rules;
    std::optional<SetLink> plug;
  };
  // These need mutex_.
  Result<Chains> ReadChains(Nftables& nftables) const;
  Result<std::map<std::string, Link>> ReadTaps() const;
  Result<void> MakeAll(std::span<const GuestNic> nics);
  /// Appends the tap to `made` if it had to be created.
  Result<Part> Prepare(const GuestNic& nic, const std::map<std::string, Link>& links,
                       const Chains& chains, Netlink& netlink, std::vector<Tap>& made) const;
  Result<void> RemoveAll(const std::vector<Link>& taps, const std::set<std::string>& chains);

  const std::string cluster_id_;
  const Templates& templates_;
  /// Protects the cluster's table. It is removed when it is empty, and no other thread may be
  /// adding to it then.
  std::mutex mutex_;
};

}  // namespace sf::net
