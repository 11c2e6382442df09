// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/tags.h"

namespace sf::control {

Result<void> CheckTagChange(const TagChange& change);

/// Returns all tags of the instance afterwards. Concurrent changes lose no tag.
Result<Tags> ChangeTags(Context& context, const Instance& instance, const TagChange& change,
                        std::vector<std::string>& warnings);

}  // namespace sf::control
