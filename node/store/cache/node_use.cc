// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/node_use.h"

#include <algorithm>
#include <map>

namespace sf::store {

void CountUse(Picture& picture) {
  std::map<NodeId, NodeRecord*> nodes;
  for (NodeRecord& node : picture.nodes) {
    node.used = node.released = {};
    nodes[node.name] = &node;
  }
  for (const auto& [id, instance] : picture.instances) {
    NodeRecord* const node = nodes[instance->node];
    if (node == nullptr) continue;
    node->used += RoomOf(*instance, node->overhead_mb);
    node->released += ReleasedBy(*instance, node->overhead_mb);
  }
}

void UpdateUse(const Picture& last, const InstanceId& id, Picture& picture) {
  const auto add = [&](const Picture& rows, std::int64_t sign) {
    const auto row = rows.instances.find(id);
    if (row == rows.instances.end()) return;
    const auto node = std::ranges::find(picture.nodes, row->second->node, &NodeRecord::name);
    if (node == picture.nodes.end()) return;
    const Capacity room = RoomOf(*row->second, node->overhead_mb);
    const Capacity released = ReleasedBy(*row->second, node->overhead_mb);
    node->used += sign > 0 ? room : -room;
    node->released += sign > 0 ? released : -released;
  };
  add(last, -1);
  add(picture, +1);
}

}  // namespace sf::store
