// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "compute/hypervisor.h"
#include "images/blob_files.h"
#include "node/model/snapshot.h"
#include "node/reconcile/instances/checkpoint_record.h"

namespace sf::reconcile {

/// Each so many snapshots, one is full, so that a fault in a base does not last for ever.
inline constexpr std::int64_t kFullCopyPeriod = 30;

struct DifferencePlan {
  std::map<std::string, BlobId> bases;  ///< by device
  std::uint64_t bytes = 0;              ///< The differences need at most so many.
  /// QEMU counts discarded ranges as changes, although they take no space. So if the changes seem
  /// too large, only the copy can tell. It must then be given up once it exceeds `bytes`.
  bool may_outgrow = false;
};

/// Plans a snapshot of the `devices` of a running instance that adds to `checkpoint`. `snapshots`
/// are those of its lineage. An error says why the snapshot must be a full one.
///
/// Thread: worker (blocks).
Result<DifferencePlan> PlanDifferences(const InstanceId& id,
                                       const std::vector<std::string>& devices,
                                       const CheckpointRecord& checkpoint,
                                       const std::vector<NamedSnapshot>& snapshots,
                                       const images::BlobFiles& files,
                                       compute::Hypervisor& hypervisor);

}  // namespace sf::reconcile
