// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/model/instance.h"
#include "node/store/nodes/node_store.h"

namespace sf {

/// Returns kConflict if the request of `wanted` uses something of store::kChangeSchema, and a node
/// has an older release. That node may have to run the instance, rebuild it, or keep its group.
Result<void> CheckNodesUnderstand(const store::NodeStore& nodes, const Instance& wanted);

}  // namespace sf
