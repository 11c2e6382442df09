// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The limits of a namespace for one resource that the cluster can run out of.
///
/// Until somebody sets or removes that limit, a new top-level namespace has a default quota: half
/// of what the cluster offers now. It shares that with its children, unless its budget limits the
/// resource. The default is not stored as a limit, because it changes with the cluster. Stored
/// files also lower the disk space that the nodes offer, which makes up for their second replica.
struct Quota {
  std::optional<std::int64_t> limit = {};
  std::optional<std::int64_t> by_default = {};
  NamespaceId top = {};            ///< its parent, or else itself
  bool includes_children = false;  ///< whether the children of `top` share the default

  /// Returns the lower of the two.
  std::optional<std::int64_t> Lowest() const;
};

/// Each network with NAT takes a floating address for its gateway, which no limit for addresses
/// counts. So their default holds for gateways until the number of networks has a limit, too.
inline constexpr const char* kGateways = "gateways";

/// Has an entry for each of kDefaultQuotaResources, and for kGateways.
Result<std::map<std::string, Quota>> QuotasOf(Session& session, const NamespaceId& name);

/// Returns the namespaces that share the default of `quota`. The last one is its `top`.
Result<std::vector<NamespaceId>> SharersOf(Session& session, const Quota& quota);

/// Gives the namespace the default for a resource of kDefaultQuotaResources, or takes it away.
Result<void> SetHasDefault(Session& session, const NamespaceId& name, std::string_view resource,
                           bool has_default);

}  // namespace sf::store
