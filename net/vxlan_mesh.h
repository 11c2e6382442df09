// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <utility>

#include "net/mesh.h"
#include "node/base/result.h"

namespace sf::net {

/// This node's part of every mesh.
///
/// Each call reads the kernel and changes only what differs. So it can be repeated, and needs no
/// record of earlier calls: after a crash, Keep() is the recovery.
///
/// Thread: worker (netlink blocks).
class VxlanMesh {
 public:
  explicit VxlanMesh(MeshSettings settings) : settings_(std::move(settings)) {}

  const MeshSettings& settings() const { return settings_; }

  struct Outcome {
    std::size_t changed = 0;            ///< number of changed networks
    std::map<NetworkId, Error> errors;  ///< networks that are not as wanted
  };
  Result<Kernel> Read() const;
  /// Without the forwarding entries, which take most of the time. Not for Keep().
  Result<Kernel> ReadLinks() const;
  /// Reads only the link NODE_MESH_NIC, which suffices for MeshMtu().
  Result<Kernel> ReadNic() const;
  /// Also reads this one mesh. That suffices for a Keep() of that mesh alone.
  Result<Kernel> ReadMesh(Vni vni) const;
  /// Read `kernel` before `wanted`, so that a mesh that is created meanwhile is not removed.
  Result<Outcome> Keep(const WantedMeshes& wanted, const Kernel& kernel) const;

  /// The same for the link between the nodes themselves: see net/node_link.h.
  Result<void> KeepNodeLink(const WantedMeshes& wanted, const Kernel& kernel) const;

 private:
  Result<Outcome> CarryOut(const WantedMeshes& wanted, const Kernel& kernel) const;

  const MeshSettings settings_;
};

}  // namespace sf::net
