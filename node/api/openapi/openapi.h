// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/api/router.h"

namespace sf::api {

/// The OpenAPI 3.1 description of `routes`, as JSON. Paths, access rights and common errors come
/// from the routes themselves, so they are always up to date. Texts, schemas and examples come from
/// openapi.json, which is compiled in. Pure.
std::string DescribeApi(const std::vector<Route>& routes);

/// The differences between openapi.json and `routes`. Each line names a route that is only in one
/// of them, and says what to do about it.
std::vector<std::string> ApiDifferences(const std::vector<Route>& routes);

/// The fields that a route reads, each with its own fields, or null.
nlohmann::json FieldsOf(const Route& route);

}  // namespace sf::api
