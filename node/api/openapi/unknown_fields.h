// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/api/router.h"

namespace sf::api {

/// Returns kInvalid if a change has a field that its endpoint does not declare, at any depth or in
/// its query. A read only gets a warning. A field that is null counts as absent,
/// except in `expect`.
Result<void> CheckFieldNames(const Route& route, Call& call);

/// Does the same for a request inside another one, whose errors call it `where`.
Result<void> CheckFieldNames(const Shape& known, const nlohmann::json& given,
                             const std::string& where);

/// Returns the value of a Warning header (RFC 7234, section 5.5).
std::string ToWarningHeader(const std::vector<std::string>& warnings);

}  // namespace sf::api
