// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/architecture.h"
#include "node/base/result.h"
#include "node/store/nodes/cluster_store.h"

namespace sf {

/// The table `cluster` has the architecture under this name.
inline constexpr const char* kArchitectureSetting = "architecture";

/// Returns kConflict if the guests of the cluster have another architecture. A database without a
/// cluster accepts any.
Result<void> CheckArchitecture(store::ClusterStore& cluster, Architecture own);

/// Does the same, but first gives a new cluster this architecture. Call it before the cluster gets
/// its id, because a cluster that has an id and no architecture is of an older release.
Result<void> ClaimArchitecture(store::ClusterStore& cluster, Architecture own);

}  // namespace sf
