// SPDX-License-Identifier: Apache-2.0
#include "node/http/response_head.h"

#include "tests/catch.h"

namespace sf::http {
namespace {

TEST_CASE("Response head: the status line, the headers in order, an empty line", "[http]") {
  CHECK(FormatResponseHead(404, {{"B", "1"}, {"A", "x: y"}, {"B", "2"}}) ==
        "HTTP/1.1 404 Not Found\r\nB: 1\r\nA: x: y\r\nB: 2\r\n\r\n");
  CHECK(FormatResponseHead(299, {}) == "HTTP/1.1 299 \r\n\r\n");
}

TEST_CASE("Response head: a header that would end its line is left out", "[http]") {
  for (const char breaker : {'\r', '\n', '\0'}) {
    const std::string text = std::string("a") + breaker + "Set-Cookie: b";
    CHECK(FormatResponseHead(200, {{"A", text}, {text, "1"}, {"Kept", "1"}}) ==
          "HTTP/1.1 200 OK\r\nKept: 1\r\n\r\n");
  }
}

}  // namespace
}  // namespace sf::http
