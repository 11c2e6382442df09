// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/copy_plan.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "node/model/lot.h"

namespace sf::reconcile {
namespace {

struct Tally {
  std::size_t kept = 0;     ///< on nodes that are not lost
  std::size_t givers = 0;   ///< of these, on nodes that are up
  std::size_t staying = 0;  ///< of the kept ones, on undrained nodes
  std::size_t safe = 0;     ///< of these, on nodes that are up
  std::size_t coming = 0;
  std::size_t full = 0;  ///< nodes that could take one if they had room
  std::vector<NodeId> takers = {};
};

Tally CountCopies(const BlobCopies& blob, const CopyScene& scene) {
  Tally count;
  for (const CopyNode& node : scene.nodes) {
    if (blob.holders.contains(node.name)) {
      ++count.kept;
      if (node.up) ++count.givers;
      if (!node.drained) ++count.staying;
      if (node.up && !node.drained) ++count.safe;
    } else if (node.drained) {
      continue;
    } else if (node.up && blob.coming.contains(node.name)) {
      ++count.coming;
    } else if (node.up && node.room_bytes < blob.bytes) {
      ++count.full;
    } else if (node.up) {
      count.takers.push_back(node.name);
    }
  }
  return count;
}

/// Keeps the `wanted` number of nodes with the highest lots.
void Draw(std::vector<NodeId>& nodes, const BlobId& blob, std::size_t wanted) {
  std::ranges::sort(nodes, std::greater(),
                    [&](const NodeId& node) { return std::pair(Lot(node, blob.value), node); });
  nodes.resize(std::min(nodes.size(), wanted));
}

template <class Key>
std::vector<BlobId> InOrder(std::vector<std::pair<Key, BlobId>> blobs) {
  std::ranges::sort(blobs);
  std::vector<BlobId> sorted;
  sorted.reserve(blobs.size());
  for (auto& [key, blob] : blobs) sorted.push_back(std::move(blob));
  return sorted;
}

}  // namespace

CopyPlan PlanCopies(const CopyScene& scene) {
  CopyPlan plan;
  std::vector<std::pair<std::size_t, BlobId>> to_copy;
  std::vector<std::pair<std::int64_t, BlobId>> may_drop;
  const auto undrained =
      static_cast<std::size_t>(std::ranges::count(scene.nodes, false, &CopyNode::drained));
  const bool is_drained = std::ranges::any_of(
      scene.nodes, [&](const CopyNode& node) { return node.name == scene.self && node.drained; });
  for (const BlobCopies& blob : scene.blobs) {
    auto [kept, givers, staying, safe, coming, full, takers] = CountCopies(blob, scene);
    const bool here = blob.holders.contains(scene.self);
    const std::size_t wanted = std::max(scene.copies, givers > 0 && safe == 0 ? kept + 1 : 0);
    if (kept < wanted && staying < undrained) plan.too_few.insert(blob.blob);
    if (here && safe >= scene.copies + (is_drained ? 0 : 1))
      may_drop.emplace_back(-blob.bytes, blob.blob);
    if (givers == 0) {
      ++plan.out_of_reach;
      continue;
    }
    const std::size_t missing = wanted - std::min(wanted, kept + coming);
    if (takers.size() < missing && full > 0) ++plan.without_room;
    Draw(takers, blob.blob, missing);
    for (const NodeId& taker : takers) {
      if (taker == scene.self) {
        to_copy.emplace_back(kept, blob.blob);
      } else if (here) {
        plan.others.insert(taker);
      }
    }
  }
  plan.to_copy = InOrder(std::move(to_copy));
  plan.may_drop = InOrder(std::move(may_drop));
  return plan;
}

}  // namespace sf::reconcile
