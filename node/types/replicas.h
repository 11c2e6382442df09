// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>

namespace sf {

/// The database of `sf-node setup` has this many replicas, if there are enough nodes.
inline constexpr std::size_t kDatabaseCopies = 3;

inline constexpr const char* kHowToAddReplica =
    "Run `sudo sf-node database add` on a node without a replica.";

/// Returns an empty text if enough nodes have a replica. A database that `setup` has not made, or
/// has made without Galera, has 0 replicas and needs none.
inline std::string DescribeReplicaShortage(std::size_t replicas, std::size_t nodes) {
  const std::size_t wanted = std::min(kDatabaseCopies, nodes);
  if (replicas == 0 || replicas >= wanted) return {};
  return fmt::format("the database has only {} of {} replicas", replicas, wanted);
}

}  // namespace sf
