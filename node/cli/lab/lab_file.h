// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/lab/document.h"

namespace sf::cli {

/// Checks a file of `sf apply` against `api`, the server's OpenAPI document, and against itself.
/// Expands its short forms, and gives each value the type that the API has. kInvalid names a place.
Result<void> CheckLab(Document& file, const nlohmann::json& api);

/// Returns whether `value` is null or a blank text. A file may have these only in metadata.
bool IsEmptyValue(const nlohmann::json& value);

/// Returns the `delete_after` at the top of a checked file, or 0.
std::int64_t LifetimeIn(const Document& file);

}  // namespace sf::cli
