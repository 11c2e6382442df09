// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The limits for the disk space of a namespace, in GB.
///
/// Until somebody sets or removes its disk limit, a new top-level namespace has a default quota:
/// half of what all nodes offer now. It shares that with its children, unless its budget limits
/// their disks. The default is not stored as a limit, because it changes with the cluster. Stored
/// files also lower what the nodes offer, which makes up for their second replica.
struct DiskQuota {
  std::optional<std::int64_t> limit = {};
  std::optional<std::int64_t> by_default = {};
  NamespaceId top = {};            ///< its parent, or else itself
  bool includes_children = false;  ///< whether the children of `top` share the default

  /// Returns the lower of the two.
  std::optional<std::int64_t> Lowest() const;
};

Result<DiskQuota> DiskQuotaOf(Session& session, const NamespaceId& name);

/// Returns the namespaces that share the default of `quota`. The last one is its `top`.
Result<std::vector<NamespaceId>> SharersOf(Session& session, const DiskQuota& quota);

}  // namespace sf::store
