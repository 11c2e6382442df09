// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Returns console, forward and screen, which lead into an instance through the API.
std::vector<Verb> StreamVerbs();

}  // namespace sf::cli
