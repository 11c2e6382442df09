// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/store/cache/picture.h"

namespace sf::store {

/// Sums up what the instances use of each node.
void CountUse(Picture& picture);
/// Corrects these sums for one instance that has changed since `last`.
void UpdateUse(const Picture& last, const InstanceId& id, Picture& picture);

}  // namespace sf::store
