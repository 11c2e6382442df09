// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace sf::cli {

/// Returns YAML that readers of versions 1.1 and 1.2 both read as `value`. The field `name` comes
/// first.
std::string ToYaml(const nlohmann::json& value);

}  // namespace sf::cli
