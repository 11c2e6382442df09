// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Returns the verbs that start, stop, reboot and pause instances.
std::vector<Verb> PowerVerbs();

}  // namespace sf::cli
