// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// `view` shows the successor.
Verb RebuildVerb(View view);

/// Returns the two commands that rebuild `instance` with its data.
std::string WayToKeepData(const std::string& instance);

}  // namespace sf::cli
