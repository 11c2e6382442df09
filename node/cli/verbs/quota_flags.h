// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Returns `parameters`, followed by the flags that quotas and budgets have in common.
std::vector<Parameter> WithQuotaFlags(std::vector<Parameter> parameters);

/// Returns the amounts that were given, by resource. "none" becomes null, which removes a limit.
Result<nlohmann::json> AmountsOf(const Arguments& given);

}  // namespace sf::cli
