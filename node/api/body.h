// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"
#include "node/types/json_fields.h"

namespace sf::api {

/// Parses the body of a request: a JSON object, or nothing, which counts as {}. kInvalid for
/// anything else, for invalid text, and for more than 32 levels of nesting, because printing those
/// could exhaust the stack.
Result<nlohmann::json> ParseBody(std::string_view bytes);

/// The fields of a GET, which may also be in its query, because browsers cannot send a body with
/// it. The body wins. Invalid UTF-8 in the query is replaced.
nlohmann::json WithQuery(const std::map<std::string, std::string>& query,
                         const nlohmann::json& body);

}  // namespace sf::api
