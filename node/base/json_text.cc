// SPDX-License-Identifier: Apache-2.0
#include "node/base/json_text.h"

namespace sf {

std::string TextAt(const nlohmann::json& object, const char* key) {
  if (!object.is_object()) return "";
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::string JsonText(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string FindJsonError(std::string_view text) try {
  std::ignore = nlohmann::json::parse(text);
  return "";
} catch (const nlohmann::json::exception& error) {
  std::string message = error.what();
  message = message.substr(0, message.find("; last read"));
  const std::size_t place = message.find("line ");
  return place == std::string::npos ? "a number is too large" : message.substr(place);
}

}  // namespace sf
