// SPDX-License-Identifier: Apache-2.0
#include "node/http/message.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "node/base/text.h"
#include "node/types/error.h"

namespace sf::http {
namespace {

char Lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  return -1;
}

/// The byte for the escape at the start of `text`.
std::optional<char> ReadEscape(std::string_view text) {
  if (text.size() < 3) return std::nullopt;
  const int high = HexDigit(text[1]);
  const int low = HexDigit(text[2]);
  if (high < 0 || low < 0) return std::nullopt;
  return static_cast<char>(high * 16 + low);
}

}  // namespace

std::string_view Request::Header(std::string_view name) const {
  for (const auto& [key, value] : headers) {
    if (EqualIgnoringCase(key, name)) return value;
  }
  return {};
}

bool Request::HasCached(std::string_view tag) const {
  if (tag.starts_with("W/")) tag.remove_prefix(2);
  const std::string_view cached = Header("If-None-Match");
  return !tag.empty() && (cached == "*" || cached.find(tag) != std::string_view::npos);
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
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](char x, char y) { return Lower(x) == Lower(y); });
}

std::optional<std::string> DecodePercent(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded += text[i];
      continue;
    }
    const auto byte = ReadEscape(text.substr(i));
    if (!byte) return std::nullopt;
    decoded += *byte;
    i += 2;
  }
  return decoded;
}

std::string DecodeFormText(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = text[i] == '%' ? ReadEscape(text.substr(i)) : std::nullopt;
    decoded += byte ? *byte : text[i] == '+' ? ' ' : text[i];
    if (byte) i += 2;
  }
  return decoded;
}

}  // namespace sf::http
