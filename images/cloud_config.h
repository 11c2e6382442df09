// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace sf::images {

/// If `user_data` is a cloud-config that is not YAML, returns the first mistake, with its line and
/// column. It quotes nothing, because user data may have secrets. In doubt, it finds no mistake.
std::optional<std::string> FindCloudConfigError(std::string_view user_data);

}  // namespace sf::images
