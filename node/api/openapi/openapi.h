// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/api/route.h"

namespace sf::api {

/// Returns the OpenAPI 3.1 description of `routes`, as JSON. It follows from their endpoints.
std::string DescribeApi(const std::vector<Route>& routes);

}  // namespace sf::api
