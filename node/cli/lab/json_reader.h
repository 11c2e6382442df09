// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/cli/lab/document.h"

namespace sf::cli {

/// Reads `text`, which must be valid JSON, with the places of its values. It has the limits and the
/// numbers of a YAML file, so that both forms of a file mean the same.
Result<Document> ReadJson(const std::string& path, const std::string& text);

}  // namespace sf::cli
