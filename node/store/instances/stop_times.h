// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/id.h"
#include "node/model/instance.h"
#include "node/store/access/namespace_limits.h"
#include "node/store/sql/database.h"

// In a namespace with stop-after, an instance has a stop time, and releases its CPUs and memory
// while it is stopped. Members of groups and instances with a lease are exempt.
namespace sf::store {

/// Applies this rule to an instance that is being created or started.
void SetStopTime(Instance& instance, const NamespaceRules& rules);

/// Returns SQL that applies it to the row `i`, for an UPDATE that changes an exemption. Put it
/// after those assignments, because MySQL makes them from left to right. A released instance stays
/// so in any case, because only a start checks that its capacity is free.
std::string StopTimeAssignments();

/// Applies it to the instances of a namespace whose setting has changed.
Result<void> ResetStopTimes(Session& session, const NamespaceId& name_space);

}  // namespace sf::store
