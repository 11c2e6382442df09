// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "net/mesh.h"
#include "templates/render.h"

namespace sf::net {

/// This node answers public ports by these values: see templates/public.nft.
struct WantedPublicPorts {
  std::map<std::uint16_t, IpAddress> gateways = {};  ///< by port; the floating gateway behind it
  std::set<IpAddress> addresses = {};                ///< the public ones of all nodes
  std::set<IpAddress> peers = {};                    ///< the other nodes, as the mesh knows them
  std::optional<IpAddress> holder = {};              ///< the peer that serves the networks, if any
};

/// Keeps the rules and routes by which this host answers public ports. They stay when the daemon
/// stops, so its restart interrupts nothing.
///
/// Thread: worker (blocks); one at a time.
class PublicPorts {
 public:
  /// Clients come by the link `nic`.
  PublicPorts(MeshSettings settings, std::string nic, const Templates& templates)
      : settings_(std::move(settings)), nic_(std::move(nic)), templates_(templates) {}

  /// Returns the wanted ports that programs of this host listen on. These keep their ports.
  /// Without wanted ports, no rule is left.
  Result<std::set<std::uint16_t>> Keep(const WantedPublicPorts& wanted);

 private:
  Result<void> Clear();
  /// Makes the kernel translate flows again that began while other ports were answered.
  Result<void> ForgetOutdated(const std::map<std::uint16_t, IpAddress>& answered);
  Result<void> Load(const std::string& rules);

  const MeshSettings settings_;
  const std::string nic_;
  const Templates& templates_;
  std::map<std::uint16_t, IpAddress> answered_;  ///< the gateways, as of the last call
  std::optional<std::string> loaded_;  ///< It is unset until the first call has ended well.
  std::string listed_;                 ///< the same rules, as the kernel listed them
};

/// The address at which others reach this host by `nic`: `preferred` if the link has it, and else
/// its first one.
std::optional<IpAddress> AddressOnNic(const std::string& nic, IpAddress preferred);

}  // namespace sf::net
