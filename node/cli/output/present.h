// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/client.h"
#include "node/cli/output/output.h"

namespace sf::cli {

/// Returns the output for an answer. Returns kUnavailable if `view` is for another kind of answer.
Result<std::string> Present(ApiClient& client, const View& view, Style style, std::string answer);

}  // namespace sf::cli
