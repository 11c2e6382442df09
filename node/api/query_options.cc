// SPDX-License-Identifier: Apache-2.0
#include "node/api/query_options.h"

#include <algorithm>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::api {
namespace {

Result<std::chrono::milliseconds> ReadWait(const std::string& text) {
  using Seconds = std::chrono::duration<double>;
  const double seconds = ToNumber<double>(text).value_or(-1);
  if (seconds >= 0)
    return std::chrono::ceil<std::chrono::milliseconds>(
        std::min<Seconds>(Seconds(seconds), kMaxWait));
  return WrongField("wait", "must be a number of seconds, as in ?wait=60");
}

}  // namespace

bool IsQueryOption(const Route& route, std::string_view name) {
  if (name == "wait") return route.endpoint.can_wait;
  return name == "deleted" && route.endpoint.method == endpoints::kGet &&
         route.endpoint.path.ends_with('}') && route.answer != nullptr &&
         route.answer->Find("state") != nullptr;
}

Result<QueryOptions> ReadQueryOptions(const Route& route, const http::Request& request) {
  QueryOptions options;
  for (const auto& [name, value] : request.query) {
    if (!IsQueryOption(route, name)) continue;
    if (name == "wait") options.wait = TRY(ReadWait(value));
    if (name == "deleted") options.shows_deleted = TRY(ReadFlag(value, name));
  }
  return options;
}

Answer WithoutDeleted(const Call& call, http::Response response) {
  const auto object = nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  if (TextAt(object, "state") != "deleted") return response;
  return Fail(Code::kNotFound, "{:.255} not found: it was deleted", call.names.back());
}

}  // namespace sf::api
