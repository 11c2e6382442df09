// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "net/mesh.h"

// The node link is one more VXLAN device, which joins the nodes themselves. It carries the probes
// of the mesh and the packets of public ports. Its frames travel as those of guests do, so they are
// encrypted and guarded alike. This file does not call the kernel.
namespace sf::net {

/// Holds the names and numbers of the link. They follow from the cluster's id, so all nodes agree.
struct NodeLink {
  static NodeLink Of(const std::string& cluster_id);

  Vni vni = 0;
  int index = 0;
  /// It has the prefix kWayOut, so the rules that let guests' packets pass also apply to this link.
  std::string name;
  std::uint32_t mark = 0;  ///< Packets with this mark are routed into the link.
};

/// Returns the MAC address of a node on the link. It contains the node's IP address, so the link
/// needs no ARP.
Mac MacOfNode(IpAddress node);
IpAddress NodeOfMac(const Mac& mac);

/// Returns the size of the largest packet on the link, which is the MTU that new guests get.
int NodeLinkMtu(int nic_mtu, bool encrypted);

/// Plans the changes that connect the link to the peers of `wanted`. Without peers, the link is
/// removed.
Result<std::vector<Change>> PlanNodeLink(const MeshSettings& settings, const WantedMeshes& wanted,
                                         const Kernel& kernel);

}  // namespace sf::net
