// SPDX-License-Identifier: Apache-2.0
#include "node/base/text.h"
#include "node/http/message.h"
#include "tests/catch.h"

namespace sf::http {

TEST_CASE("PercentDecoded: escapes are decoded, and an invalid one makes the text invalid") {
  CHECK(PercentDecoded("a%2Fb%c3%A4+") == "a/b\xc3\xa4+");
  CHECK(PercentDecoded("") == "");
  CHECK_FALSE(PercentDecoded("100%"));
  CHECK_FALSE(PercentDecoded("%4"));
  CHECK_FALSE(PercentDecoded("%zz"));
  CHECK_FALSE(PercentDecoded("%-1"));
}

TEST_CASE("DecodeFormText: a plus means a space, and an invalid escape is not changed") {
  CHECK(DecodeFormText("a+b%2B%20c") == "a b+ c");
  CHECK(DecodeFormText("100%&") == "100%&");
  CHECK(DecodeFormText("%4%41") == "%4A");
  CHECK(DecodeFormText("a%00b") == std::string("a\0b", 3));
  CHECK(DecodeFormText("").empty());
}

}  // namespace sf::http
