// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/model/instance.h"
#include "node/store/nodes/node_store.h"

namespace sf {

inline bool HasPorts(const InterfaceSpec& nic) {
  return nic.open_ports || nic.floating_from || !nic.published.empty();
}

/// Returns kConflict if the request of `wanted` has a field that some node would ignore. That node
/// may have to run the instance, rebuild it, or keep its group.
Result<void> CheckNodesUnderstand(const store::NodeStore& nodes, const Instance& wanted);

}  // namespace sf
