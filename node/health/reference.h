// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace sf::health {

/// Returns the sections of docs/reference.md that explain the conditions, one for each.
std::string ConditionsAsMarkdown();

}  // namespace sf::health
