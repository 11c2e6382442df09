// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/cluster/cluster_view.h"
#include "node/model/instance.h"
#include "node/model/node_record.h"
#include "node/model/placement.h"

namespace sf {

/// The data for a placement.
struct PlacementPicture {
  const std::vector<NodeRecord>& nodes;         ///< the rows, by name
  const ClusterView& cluster;                   ///< their state according to gossip
  const std::vector<Neighbour>& neighbours;     ///< of the namespace of `wanted`
  std::map<NodeId, std::int64_t> members = {};  ///< of its group, by node
  std::vector<DeviceHolder> holders = {};
  std::vector<std::string> bridges = {};  ///< of the networks of `wanted` that are on a LAN
};

/// Filters the nodes (up, not drained, the requirements of the owner's affinity, bridges, devices,
/// room for cpus, memory and disk) and ranks the rest: first by that affinity, then by how few
/// members of its group they have, then by whether they have as many real CPUs as the guest, then
/// by how much of the scarcest resource would be left if all instances ran, with a bonus for
/// cached images. The order of equal nodes depends on the instance's UUID, so that many instances
/// are spread over them. Suspect nodes come after all others, and nodes that cannot build last.
/// Pure.
///
/// kNotFound: the node that the owner requires is not up. kConflict: it is drained, or no node
/// meets the requirements of the affinity. kNoCapacity says what each node lacks. Its reason is
/// kDeviceBusy if a node has the devices, but other instances hold them.
Result<Placement> Place(const Instance& wanted, const PlacementPicture& picture);

}  // namespace sf
