// SPDX-License-Identifier: Apache-2.0
#include "node/http/message.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "node/base/text.h"
#include "node/protocols/http_client.h"
#include "node/types/error.h"

namespace sf::http {

std::string_view Request::Header(std::string_view name) const {
  for (const auto& [key, value] : headers) {
    if (EqualIgnoringCase(key, name)) return value;
  }
  return {};
}

bool Request::HasCached(std::string_view tag) const {
  if (tag.starts_with("W/")) tag.remove_prefix(2);
  const std::string_view cached = Header("If-None-Match");
  return !tag.empty() && (cached == "*" || cached.contains(tag));
}

Response ErrorResponse(int status, std::string_view message) {
  return ErrorResponse(status, Error{.message = std::string(message)});
}

Response ErrorResponse(int status, Error error) {
  error.message = WithoutQueries(error.message);
  const nlohmann::json body = ErrorBody(status, error);
  // A message may quote invalid UTF-8. It is replaced, because dump() would throw.
  return {.status = status,
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)};
}

bool EqualIgnoringCase(std::string_view a, std::string_view b) {
  return a.size() == b.size() && Lowered(a) == Lowered(b);
}

std::string DecodeFormText(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return Unescaped(spaced);
}

}  // namespace sf::http
