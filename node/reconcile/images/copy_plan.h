// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "node/base/id.h"
#include "node/model/blob.h"

namespace sf::reconcile {

/// A node that is not lost, so its files still count.
struct CopyNode {
  NodeId name;
  bool up = false;  ///< it answers, so it can send and receive files
  std::int64_t room_bytes = 0;
  bool drained = false;
};

/// The input of the plan.
struct CopyScene {
  const std::vector<BlobCopies>& blobs;
  const std::vector<CopyNode>& nodes;
  const NodeId& self;
  std::size_t copies = 1;  ///< of each blob, on as many nodes
};

struct CopyPlan {
  std::vector<BlobId> to_copy;   ///< by `self`, those with the fewest copies first
  std::vector<BlobId> may_drop;  ///< surplus files of `self`, the largest first
  std::set<NodeId> others;       ///< that should copy blobs of `self`

  // For all nodes together, for metrics.
  std::set<BlobId> too_few;      ///< with fewer copies than possible, or only on drained nodes
  std::size_t without_room = 0;  ///< of these, those for which no node has room
  std::size_t out_of_reach = 0;  ///< blobs that only silent nodes have
};

/// Decides which stored blobs `self` copies, and which of its files are surplus. Pure.
///
/// Rendezvous hashing, with the same result on every node, chooses who makes a copy, among the
/// nodes that are up, have room and do not have it. So no two nodes make the same copy, and all
/// share the work after the loss of a node. A node that is away keeps its files: a reboot causes no
/// copies. A copy in progress continues, whatever nodes come or go.
///
/// A drained node takes no copies. Its files count, because it may only reboot, but one copy must
/// be on an undrained node that is up.
///
/// A file is surplus only if enough other nodes that are up and undrained have one. The database
/// decides whether it may be deleted, because two nodes could count on each other's file.
CopyPlan PlanCopies(const CopyScene& scene);

}  // namespace sf::reconcile
