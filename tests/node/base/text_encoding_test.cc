// SPDX-License-Identifier: Apache-2.0
#include "node/base/text_encoding.h"

#include "tests/catch.h"

namespace sf {
namespace {

using namespace std::string_literals;

std::string TextOrError(const std::string& bytes) {
  const auto text = ToUtf8(bytes, "a.conf");
  return text ? *text : text.error().message;
}

TEST_CASE("ToUtf8: files of common editors and shells are converted") {
  const std::string text = "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80";  // one letter of each length
  CHECK(TextOrError(text) == text);
  CHECK(TextOrError("\xef\xbb\xbf" + text) == text);
  CHECK(TextOrError("\xff\xfe"
                    "a\0\xe4\0\xac\x20\x3d\xd8\0\xde"s) == text);
  CHECK(TextOrError("\xfe\xff"
                    "\0a\0\xe4\x20\xac\xd8\x3d\xde\0"s) == text);
  CHECK(TextOrError("\xff\xfe").empty());
}

TEST_CASE("ToUtf8: other text is not changed") {
  for (const std::string& bytes : {""s, "m\xfcller"s, "abc\0"s})
    CHECK((TextOrError(bytes) == bytes));
}

TEST_CASE("ToUtf8: the error about unmarked or damaged UTF-16 names the cause") {
  for (const std::string& bytes : {"a\0b\0"s, "\0a\0b"s}) {
    CHECK(TextOrError(bytes) ==
          "a.conf is binary, or UTF-16 without a byte-order mark; save it as UTF-8");
  }
  for (const std::string& bytes : {"x\0\x3d\xd8"s, "\x3d\xd8x\0"s, "\0\xdex\0"s, "x\0y"s})
    CHECK(TextOrError("\xff\xfe" + bytes) == "a.conf is not valid UTF-16; save it as UTF-8");
}

TEST_CASE("DisplayWidth: counts the columns of a terminal") {
  CHECK(DisplayWidth("net") == 3);
  CHECK(DisplayWidth("\u65e5\u672c\u8a9e") == 6);
  CHECK(DisplayWidth("e\u0301") == 1);
  CHECK(DisplayWidth("m\xfcller") == 6);
}

TEST_CASE("WithoutInvisibles: gives the same text for names that look the same") {
  CHECK(WithoutInvisibles("\ufeffmy\u00a0l\u00ad\u00e4\u200bn\u3000") == "my l\u00e4n ");
}

TEST_CASE("FindBadUtf8: finds the first invalid byte") {
  CHECK_FALSE(FindBadUtf8("a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80"));
  CHECK(FindBadUtf8("m\xfcller") == 1);
  CHECK(FindBadUtf8("ab\xc3") == 2);
  CHECK(FindBadUtf8("\xc0\xaf") == 0);          // an overlong form
  CHECK(FindBadUtf8("a\xed\xa0\x80") == 1);     // a surrogate
  CHECK(FindBadUtf8("\xf4\x90\x80\x80") == 0);  // above U+10FFFF
}

}  // namespace
}  // namespace sf
