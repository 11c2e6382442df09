// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace sf {

/// The text at `key`; empty if there is none, or if `object` is no object.
std::string TextAt(const nlohmann::json& object, const char* key);

/// Returns `value` as the API sends it. Invalid UTF-8, as in a library's message, is replaced.
std::string JsonText(const nlohmann::json& value);

/// Where and why `text` is not JSON: "line 2, column 7: ...". Quotes nothing, because it may have
/// secrets. Empty if it is JSON.
std::string FindJsonError(std::string_view text);

}  // namespace sf
