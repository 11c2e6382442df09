// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "net/mesh.h"

namespace sf::net {

/// The stages between a clear mesh and an encrypted one. Nodes in neighbouring stages understand
/// each other. The numbers are stored.
enum class Encryption {
  kOff,
  kPrepared,  ///< the nodes shake hands, and frames are sent in clear
  kSending,   ///< frames are sent in WireGuard, and accepted both ways
  kOnly       ///< no frame is accepted in clear
};

/// The headers of WireGuard. Larger frames are split before they enter it.
inline constexpr int kWireGuardOverhead = 60;

/// The link of WireGuard that carries the meshes. Their VXLAN devices send from the ports of gossip
/// and of WireGuard, which no other program can use. Routing rules lead such packets into the link,
/// and drop them if the link is gone. So they never leave in clear, and other users of VXLAN are
/// not affected.
///
/// Thread: worker (blocks); one at a time.
class WireGuard {
 public:
  explicit WireGuard(MeshSettings settings) : settings_(std::move(settings)) {}

  struct Peer {
    std::string key;
    int port = 0;
  };

  std::uint16_t port() const { return settings_.gossip_port + 1; }  ///< also its routing table
  std::string link() const { return fmt::format("sf-wg-{}", port()); }

  /// Makes the private key if this node has none.
  Result<std::string> PublicKey() const;

  /// The stage of the last Keep(), also from before a boot. Nothing if its file is gone.
  std::optional<Encryption> Remembered() const;

  /// Makes the link and its peers as given, and returns the peers without a recent handshake.
  /// Without `peers`, it uses those of the last call.
  Result<std::set<IpAddress>> Keep(Encryption stage,
                                   const std::optional<std::map<IpAddress, Peer>>& peers);

  /// Uses a link with its name that is there already, whatever program drives it.
  Result<void> MakeLink() const;
  Result<void> RemoveLink() const;  ///< with the rules

 private:
  Result<std::string> PrivateKey() const;
  Result<void> SetRules(bool present) const;

  const MeshSettings settings_;
};

}  // namespace sf::net
