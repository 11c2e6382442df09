// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "net/mesh.h"

namespace sf::net {

/// A mesh passes these stages from clear to encrypted. Nodes in neighbouring stages understand each
/// other. The numbers are stored.
enum class Encryption {
  kOff,
  kPrepared,  ///< The nodes shake hands, and frames are sent in clear.
  kSending,   ///< Frames are sent through WireGuard, and are also accepted in clear.
  kOnly       ///< No frame is accepted in clear.
};

/// WireGuard's headers take this many bytes. Frames that are too large are split before they enter
/// it.
inline constexpr int kWireGuardOverhead = 60;

/// Maintains the WireGuard link that carries the meshes. Their VXLAN devices send from the ports of
/// gossip and of WireGuard, which no other program can use. Routing rules lead such packets into
/// the link, and drop them if the link is gone. So they never leave in clear, and other users of
/// VXLAN are not affected.
///
/// Thread: worker (blocks); one at a time.
class WireGuard {
 public:
  explicit WireGuard(MeshSettings settings) : settings_(std::move(settings)) {}

  struct Peer {
    std::string key;
    int port = 0;
  };

  /// The port is also the number of the link's routing table.
  std::uint16_t port() const { return settings_.gossip_port + 1; }
  std::string link() const { return fmt::format("sf-wg-{}", port()); }

  /// Makes the private key if this node has none.
  Result<std::string> PublicKey() const;

  /// Returns the stage of the last Keep(), even after a reboot, or nothing if its file is missing.
  std::optional<Encryption> Remembered() const;

  /// Makes the link and its peers as given, and returns the peers without a recent handshake.
  /// Without `peers`, it uses those of the last call.
  Result<std::set<IpAddress>> Keep(Encryption stage,
                                   const std::optional<std::map<IpAddress, Peer>>& peers);

  /// Makes the link and gives it a key and a port, as Keep() would. A failure leaves no link.
  Result<void> Try() const;
  Result<void> RemoveLink() const;  ///< Also removes the routing rules.

 private:
  /// Reuses an existing link of the same name, whatever program drives it.
  Result<void> MakeLink() const;
  Result<void> Configure(std::string_view text) const;
  Result<std::string> InterfaceSection() const;
  Result<std::string> PrivateKey() const;
  Result<void> SetRules(bool present) const;

  const MeshSettings settings_;
};

}  // namespace sf::net
