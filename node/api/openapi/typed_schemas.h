// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>

namespace sf::api {

/// Adds the fields to the schemas of openapi.json that have a type in node/types, and completes
/// their examples with the defaults.
void AddTypedSchemas(nlohmann::ordered_json& schemas);

}  // namespace sf::api
