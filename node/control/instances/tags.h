// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/tags.h"

namespace sf::control {

/// Returns all tags of the instance afterwards, or kNotFound if it lacks one to remove. Concurrent
/// changes lose no tag.
Result<Tags> ChangeTags(Context& context, const Instance& instance, const TagChange& change,
                        std::vector<std::string>& warnings);

}  // namespace sf::control
