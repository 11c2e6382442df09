// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "net/mesh.h"
#include "net/nftables.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::net {

/// Keeps guests out of this host, and other hosts out of the meshes. The bridges of the meshes are
/// links of the host, so it would answer packets that guests send to it or broadcast. These rules
/// drop them first (bridges.nft). The mesh port accepts only nodes (mesh.nft). It also keeps
/// connections.nft loaded while there are bridges.
///
/// Thread: worker (blocks).
class HostGuard {
 public:
  HostGuard(MeshSettings settings, const Templates& templates)
      : settings_(std::move(settings)), templates_(templates) {}

  struct Senders {
    std::set<IpAddress> nodes;
    std::string tunnel = {};  ///< the only link by which they may come; empty: any
  };

  /// Guards all existing meshes of the cluster, and restores removed rules. Without a mesh and a
  /// node link, no rule is left.
  Result<void> Keep(const Senders& senders);

  /// The same, but does nothing if the last call guarded the mesh `vni`.
  Result<void> Cover(Vni vni, const Senders& senders);

  /// Finds out again whether the host's own filter needs the mesh's packets to be tracked. The next
  /// call of Keep() follows it.
  Result<void> ReadFilterAgain();

  /// Packets of other senders that were dropped, as of the last Keep().
  std::uint64_t dropped() const { return dropped_; }

 private:
  // These need mutex_.
  Result<void> KeepAll(const Senders& senders);
  Result<void> KeepConnections(Nftables& nftables, const std::set<std::string>& tables,
                               bool wanted);
  Result<std::string> MeshRules(const std::set<Vni>& vnis, const Senders& senders) const;

  const MeshSettings settings_;
  const Templates& templates_;
  std::atomic<std::uint64_t> dropped_ = 0;
  /// The rules are loaded as a whole, so no other call may run between reading and loading.
  std::mutex mutex_;
  std::set<Vni> guarded_;
  Senders senders_;
  std::string connection_rules_;   ///< as this process has loaded them
  std::optional<bool> untracked_;  ///< whether the host's own filter lets untracked packets pass
};

}  // namespace sf::net
