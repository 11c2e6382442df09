// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>
#include <string>

#include "net/wireguard.h"
#include "node/cluster/cluster_view.h"
#include "node/store/cache/picture.h"

namespace sf::reconcile {

/// Keeps this node at the cluster's stage of encryption, with all other nodes as its peers. Only a
/// row can lower the stage. A database that is away cannot, and neither can a backup from before
/// the encryption.
///
/// Thread: worker.
class MeshEncryption {
 public:
  MeshEncryption(NodeId self, const net::MeshSettings& settings)
      : self_(std::move(self)), port_(settings.port), wireguard_(settings) {}

  struct State {
    net::Encryption stage = net::Encryption::kOff;
    std::string problem = {};
    bool broken = false;  ///< It is true if the problem is on this node.
  };

  /// `current` is true if the rows are from the database. `fails` is true if frames are known to be
  /// lost.
  State Keep(const store::Picture& rows, bool current, const ClusterView& view, bool fails = false);

  /// Returns the stage that Keep() would aim at.
  net::Encryption Stage(const store::Picture& rows, bool current) const;

  std::string link() const { return wireguard_.link(); }

  Result<std::string> PublicKey() {
    const std::lock_guard lock(mutex_);
    return wireguard_.PublicKey();
  }

 private:
  const NodeId self_;
  const std::uint16_t port_;  ///< The meshes use this port.
  std::mutex mutex_;          // It guards the files of wireguard_.
  net::WireGuard wireguard_;
};

}  // namespace sf::reconcile
