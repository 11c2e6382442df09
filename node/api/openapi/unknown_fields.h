// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/api/router.h"

namespace sf::api {

/// Renames other spellings of read_only and dry_run, because ignoring those would do harm. Adds a
/// warning for all other fields of the call that its endpoint does not declare. Returns kInvalid
/// if a change asks for a dry run, or for the end of a key, that it would not get.
Result<void> CheckFieldNames(const Route& route, Call& call);

/// Returns the value of a Warning header (RFC 7234, section 5.5).
std::string ToWarningHeader(const std::vector<std::string>& warnings);

}  // namespace sf::api
