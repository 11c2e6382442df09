// SPDX-License-Identifier: Apache-2.0
#include "node/api/body.h"

#include <algorithm>
#include <cmath>

#include "node/base/json_text.h"
#include "node/base/text_encoding.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr int kMaxDepth = 32;

/// Checked before parsing, because the parser has no such limit.
bool IsTooDeep(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_string) {
      if (c == '\\') {
        ++i;
      } else if (c == '"') {
        in_string = false;
      }
    } else if (c == '"') {
      in_string = true;
    } else if (c == '[' || c == '{') {
      if (++depth > kMaxDepth) return true;
    } else if (c == ']' || c == '}') {
      --depth;
    }
  }
  return false;
}

}  // namespace

Result<json> ParseBody(std::string_view bytes) {
  const std::string text = TRY(ToUtf8(bytes, "the request body"));
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return json::object();
  if (IsTooDeep(text)) {
    return Fail(Code::kInvalid, "the request body is nested more than {} levels deep", kMaxDepth);
  }
  json body = json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (body.is_discarded()) {
    return Fail(Code::kInvalid, "the request body is not valid UTF-8 JSON: {}",
                FindJsonError(text));
  }
  if (body.is_null()) return json::object();
  if (!body.is_object()) return Fail(Code::kInvalid, "the request body is not a JSON object");
  return body;
}

json WithQuery(const std::map<std::string, std::string>& query, const json& body) {
  if (query.empty()) return body;
  json fields = json::parse(json(query).dump(-1, ' ', false, json::error_handler_t::replace));
  fields.update(body);
  return fields;
}

}  // namespace sf::api
