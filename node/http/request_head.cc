// SPDX-License-Identifier: Apache-2.0
#include "node/http/request_head.h"

#include <algorithm>
#include <array>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::http {
namespace {

bool IsControl(char c) { return (c >= 0 && c < 0x20) || c == 0x7f; }

/// Removes the first line from `text`, and returns it without CRLF.
Result<std::string_view> TakeLine(std::string_view& text) {
  const std::size_t end = text.find("\r\n");
  if (end == std::string_view::npos)
    return Fail(Code::kInvalid, "the request headers are incomplete");
  const std::string_view line = text.substr(0, end);
  // A bare CR or LF is a control character as well, so a line can only be read in one way.
  const bool clean =
      std::none_of(line.begin(), line.end(), [](char c) { return IsControl(c) && c != '\t'; });
  if (!clean)
    return Fail(Code::kInvalid, "the request line or a header contains a control character");
  text.remove_prefix(end + 2);
  return line;
}

/// Stores method and target in `head`. True for HTTP/1.0.
Result<bool> ParseRequestLine(std::string_view line, RequestHead& head) {
  constexpr std::array<std::string_view, 9> kMethods = {
      "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT"};
  const std::size_t first = line.find(' ');
  const std::size_t last = line.rfind(' ');
  if (first == std::string_view::npos || last <= first + 1) {
    return Fail(Code::kInvalid, "the request line is not of the form 'GET /path HTTP/1.1'");
  }
  head.method = line.substr(0, first);
  head.target = line.substr(first + 1, last - first - 1);
  const std::string_view version = line.substr(last + 1);
  if (!std::ranges::contains(kMethods, head.method) || head.target.contains(' ')) {
    return Fail(Code::kInvalid, "the request line has an unknown method or a space in its path");
  }
  if (version != "HTTP/1.1" && version != "HTTP/1.0") {
    return Fail(Code::kInvalid, "unsupported HTTP version: expected HTTP/1.1 or HTTP/1.0");
  }
  return version == "HTTP/1.0";
}

Result<std::pair<std::string, std::string>> ParseHeader(std::string_view line) {
  const std::size_t colon = line.find(':');
  const std::string_view name = line.substr(0, colon);
  if (colon == std::string_view::npos || name.empty() ||
      !HasOnlyAlphanumerics(name, "!#$%&'*+-.^_`|~")) {
    return Fail(Code::kInvalid, "a header line is not of the form 'Name: value'");
  }
  return std::pair(std::string(name), std::string(Trimmed(line.substr(colon + 1))));
}

Result<std::size_t> ParseLength(std::string_view digits) {
  const auto length = ToNumber<std::size_t>(digits);
  if (!length) return Fail(Code::kInvalid, "Content-Length is not a number of bytes");
  return *length;
}

bool ListsToken(std::string_view list, std::string_view token) {
  return std::ranges::any_of(SplitAt(list, ','), [token](const std::string& entry) {
    return EqualIgnoringCase(Trimmed(entry), token);
  });
}

/// Stores in `head` what this header says about the body and the connection.
Result<void> Apply(std::string_view name, std::string_view value, RequestHead& head) {
  if (EqualIgnoringCase(name, "Content-Length")) {
    if (head.content_length) return Fail(Code::kInvalid, "duplicate Content-Length header");
    head.content_length = TRY(ParseLength(value));
  } else if (EqualIgnoringCase(name, "Transfer-Encoding")) {
    if (head.chunked || !EqualIgnoringCase(value, "chunked")) {
      return Fail(Code::kInvalid, "unsupported Transfer-Encoding: expected a single 'chunked'");
    }
    head.chunked = true;
  } else if (EqualIgnoringCase(name, "Expect")) {
    if (!EqualIgnoringCase(value, "100-continue")) {
      return Fail(Code::kInvalid, "unsupported Expect header: expected '100-continue'");
    }
    head.expects_continue = true;
  } else if (EqualIgnoringCase(name, "Connection") && ListsToken(value, "close")) {
    head.keep_alive = false;
  }
  return {};
}

}  // namespace

Result<RequestHead> ParseRequestHead(std::string_view text, std::size_t header_limit) {
  RequestHead head;
  const bool http_1_0 = TRY(ParseRequestLine(TRY(TakeLine(text)), head));
  head.keep_alive = !http_1_0;
  for (;;) {
    const std::string_view line = TRY(TakeLine(text));
    if (line.empty()) break;
    if (head.headers.size() == header_limit) {
      return Fail(Code::kTooLarge, "more than {} headers", header_limit);
    }
    auto header = TRY(ParseHeader(line));
    TRY(Apply(header.first, header.second, head));
    head.headers.push_back(std::move(header));
  }
  if (head.chunked && (head.content_length || http_1_0)) {
    return Fail(Code::kInvalid,
                "Transfer-Encoding is not allowed with Content-Length or in HTTP/1.0");
  }
  return head;
}

}  // namespace sf::http
