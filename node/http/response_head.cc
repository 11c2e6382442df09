// SPDX-License-Identifier: Apache-2.0
#include "node/http/response_head.h"

#include <fmt/format.h>

#include <string_view>

namespace sf::http {
namespace {

/// Clients ignore the phrase, so it may be empty (RFC 9112, section 4).
std::string_view ReasonPhrase(int status) {
  switch (status) {
    case 101: return "Switching Protocols";
    case 200: return "OK";
    case 206: return "Partial Content";
    case 304: return "Not Modified";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 406: return "Not Acceptable";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 413: return "Payload Too Large";
    case 414: return "URI Too Long";
    case 416: return "Range Not Satisfiable";
    case 426: return "Upgrade Required";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 507: return "Insufficient Storage";
    default: return "";
  }
}

bool StaysInItsLine(std::string_view text) {
  constexpr std::string_view kLineBreakers("\r\n\0", 3);
  return text.find_first_of(kLineBreakers) == std::string_view::npos;
}

}  // namespace

std::string FormatResponseHead(int status, const Headers& headers) {
  std::string head = fmt::format("HTTP/1.1 {} {}\r\n", status, ReasonPhrase(status));
  for (const auto& [name, value] : headers) {
    if (StaysInItsLine(name) && StaysInItsLine(value)) {
      head += fmt::format("{}: {}\r\n", name, value);
    }
  }
  return head + "\r\n";
}

}  // namespace sf::http
