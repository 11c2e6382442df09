// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string_view>

#include "node/api/route.h"

namespace sf::api {

inline constexpr std::chrono::seconds kMaxWait{3600};

/// These parameters of the query work alike for many routes, so no handler sees them.
struct QueryOptions {
  std::chrono::milliseconds wait{};
  bool shows_deleted = true;
};

/// Returns whether `name` is such a parameter of this route.
bool IsQueryOption(const Route& route, std::string_view name);

Result<QueryOptions> ReadQueryOptions(const Route& route, const http::Request& request);

/// Returns kNotFound in the place of a response that shows a deleted object.
Answer WithoutDeleted(const Call& call, http::Response response);

}  // namespace sf::api
