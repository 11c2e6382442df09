// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/cli/lab/document.h"

namespace sf::cli {

/// Reads YAML or JSON in any usual encoding. The root of an empty file is null. kInvalid names the
/// place of a mistake.
Result<Document> ParseYaml(const std::string& path, const std::string& bytes);

}  // namespace sf::cli
