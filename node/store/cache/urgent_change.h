// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/store/cache/picture.h"

namespace sf::store {

/// Whether the node `self` must save `after` at once. That is so if a boot from `before`, without
/// the database, could start or admit something that has been stopped or closed since.
///
/// Most changes of a busy cluster are not urgent, and are cheaper to save together.
bool IsUrgentChange(const Picture& before, const Picture& after, const NodeId& self);

}  // namespace sf::store
