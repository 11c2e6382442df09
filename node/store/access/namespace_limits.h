// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/id.h"
#include "node/model/instance.h"
#include "node/model/namespace.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Instances that failed before they were built count for no limit, but keep their addresses and
/// ports. So a namespace with any limit also has a fixed one for them, by this name in
/// CheckLimits().
inline constexpr const char* kFailedInstances = "failed";

/// Returns the name of a resource as it stands before "quota" or "budget" in a message.
std::string_view NounOf(std::string_view resource);

/// Returns the unit of a resource with a leading space, or an empty text if it is a count.
std::string_view UnitOf(std::string_view resource);

/// Locks the namespace, and returns its limits. No other transaction can change it, delete it or
/// use its quota until this one ends. kNotFound.
Result<Limits> LockNamespace(Session& session, const NamespaceId& name);

/// Holds what decides about the creation or the start of an instance.
struct NamespaceRules {
  Limits limits;
  std::int64_t stop_after_s = 0;
  bool nested_virtualization = false;
  double now = 0;  ///< seconds since the epoch, by the database's clock
};
/// Does the same as LockNamespace(), with the same statements.
Result<NamespaceRules> LockNamespaceRules(Session& session, const NamespaceId& name);

/// Returns the namespace's current use of each resource.
Result<Limits> UseOf(Session& session, const NamespaceId& name);

/// Returns an instance's use of its namespace's quota, without devices.
Limits NeedsOf(const Instance& instance);

/// Returns a resource of which `needs` alone has more than its limit, or an empty text.
std::string FindExcess(const Limits& limits, const Limits& needs);

/// kNoCapacity if the namespace would exceed a limit with `more`. Checks only the resources in
/// `more`, because others may exceed a limit that is newer than they are. Names the limit, and what
/// uses it. `file_bytes` are added to those of its files, before these are rounded to GB. The
/// default quota counts, too: see Quota.
Result<void> CheckLimits(Session& session, const NamespaceId& name, const Limits& limits,
                         const Limits& more, std::int64_t file_bytes = 0);

/// Whether the file counts against the namespace's quota. This reads only the uses of that file.
Result<bool> CountsForQuota(Session& session, const NamespaceId& name, const BlobId& blob);

}  // namespace sf::store
