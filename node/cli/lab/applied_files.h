// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Lists the lab files that own objects in the namespace.
Result<Outcome> ListAppliedFiles(ApiClient& client, Style style);

Result<bool> IsApplied(ApiClient& client, const std::string& name);

}  // namespace sf::cli
