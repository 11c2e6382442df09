// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json_fwd.hpp>

namespace sf::api {

/// Replaces each size and duration with a unit in the body of a request, such as "2G", by the
/// number that its field takes. So only numbers are stored, which older nodes understand. All other
/// values stay as they are, and the handler refuses the wrong ones.
void ResolveUnits(nlohmann::json& body);

}  // namespace sf::api
