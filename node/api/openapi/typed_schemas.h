// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>

namespace sf::api {

/// Gives the schemas of openapi.json that have a type in node/types their fields, and completes
/// their examples with the defaults.
void AddTypedSchemas(nlohmann::ordered_json& schemas);

}  // namespace sf::api
