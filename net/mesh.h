// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/link.h"
#include "node/base/id.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

// A mesh is one virtual network over all nodes. A node's part of it is a bridge for the NICs of
// instances, with a VXLAN device that has a flood entry for each other node. This file decides what
// the kernel lacks of that, and does not call the kernel.
namespace sf::net {

/// Settings that all meshes of this node share.
struct MeshSettings {
  std::string cluster_id;
  std::string nic;  ///< by which the meshes are connected
  IpAddress local;  ///< this node's address there
  std::uint16_t port = 4789;
  std::uint64_t bandwidth = 0;        ///< of each guest's NIC, in bytes a second; 0: no limit
  std::uint16_t gossip_port = 0;      ///< WireGuard listens on the next one
  std::filesystem::path folder = {};  ///< for the files of WireGuard
  int api_port = 0;
  std::optional<IpAddress> publish_address = {};
};

using Vni = std::uint32_t;

/// The meshes that should exist.
struct WantedMeshes {
  std::map<Vni, NetworkId> networks;
  std::set<IpAddress> peers;  ///< the other nodes
  /// False if these are only some of them. Other meshes are then left alone.
  bool all = true;
  bool encrypted = false;  ///< their frames are led into WireGuard: see net/wireguard.h
};

/// The present state of the kernel.
struct Kernel {
  std::vector<Link> links;
  std::vector<FdbEntry> entries;
};

/// Changes that belong together. Carry them out in one batch, or at least those that create or
/// remove links.
struct MeshChanges {
  std::vector<NetworkId> networks;  ///< that they are for
  std::vector<Change> changes;
};

struct MeshPlan {
  std::vector<MeshChanges> changes;
  std::map<NetworkId, Error> errors;  ///< networks that cannot be joined
};

/// "br-vxlan-00002a": 15 characters, the maximum for a link.
std::string BridgeName(Vni vni);
std::string VxlanName(Vni vni);

/// The settings of a device that sends by the link `nic`. Its source port leads it into WireGuard.
Vxlan VxlanOf(const MeshSettings& settings, Vni vni, int nic, bool encrypted);

/// Plans the changes that turn the kernel's links into the wanted ones. Our links have an alias
/// with the cluster's id. Another link of the same name is reported as an error and never changed.
/// If the result is an Error, there can be no mesh at all.
///
/// Entries are added before others are removed, in case a batch fails halfway: an entry too many
/// only wastes frames, but a missing one disconnects a live node.
Result<MeshPlan> PlanMeshes(const MeshSettings& settings, const WantedMeshes& wanted,
                            const Kernel& kernel);

/// Whether a mesh exists here that is not among `networks`, or is of another network than there.
bool HasUnwanted(const MeshSettings& settings, const std::map<Vni, NetworkId>& networks,
                 const Kernel& kernel);
/// The MTU for instances. kUnavailable if the NIC does not exist.
Result<int> MeshMtu(const MeshSettings& settings, const Kernel& kernel);
/// The existing meshes, wanted or not.
std::map<Vni, NetworkId> FindMeshes(const MeshSettings& settings, const Kernel& kernel);
/// The nodes to which they flood.
std::set<IpAddress> FindPeers(const MeshSettings& settings, const Kernel& kernel);

/// Headers that must fit into the NIC's MTU: VXLAN, UDP, IPv4, and Ethernet of the inner frame.
inline constexpr int kVxlanOverhead = 50;

}  // namespace sf::net
