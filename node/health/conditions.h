// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

#include "node/health/condition.h"
#include "node/health/conditions/daemon.h"
#include "node/health/conditions/database.h"
#include "node/health/conditions/files.h"
#include "node/health/conditions/instances.h"
#include "node/health/conditions/networks.h"
#include "node/health/conditions/nodes.h"

namespace sf::health {

/// Returns all conditions, in the order in which the status lists them.
std::span<const Condition* const> Conditions();

/// Returns null for an unknown name, as from a node of a newer release.
const Condition* FindCondition(std::string_view name);

}  // namespace sf::health
