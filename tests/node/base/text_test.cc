// SPDX-License-Identifier: Apache-2.0
#include "node/base/text.h"
#include "tests/catch.h"

#include <array>

namespace sf {

TEST_CASE("Text: only spaces at both ends are trimmed") {
  CHECK(Trimmed(" \t a b\r\n") == "a b");
  CHECK(Trimmed(" \r\n").empty());
  CHECK(Trimmed("").empty());
}

TEST_CASE("Text: only ASCII letters are lowered") { CHECK(Lowered("HTTP-Ä1[") == "http-Ä1["); }

TEST_CASE("Text: data and digests are converted to hexadecimal") {
  CHECK(ToHex(std::array<unsigned char, 4>{0x00, 0x0f, 0xa0, 0xff}) == "000fa0ff");
  CHECK(ToHex({}).empty());
  CHECK(HexDigest("abc", 16) == "cf4ab791c62b8d2b2109c90275287816");  // like b2sum
}

TEST_CASE("Text: characters with a meaning in URLs are escaped") {
  CHECK(PercentEncoded("aZ09-._~") == "aZ09-._~");
  CHECK(PercentEncoded("a b/c?d=é%") == "a%20b%2Fc%3Fd%3D%C3%A9%25");
}

TEST_CASE("Base64: one or more lines are decoded, and other text is refused") {
  CHECK(*DecodeBase64("aGVsbG8gd29ybGQ=") == "hello world");
  CHECK(*DecodeBase64("aGVsbG8g\r\nd29y\nbGQ=\n") == "hello world");
  CHECK(DecodeBase64("")->empty());
  CHECK(!DecodeBase64("aGVsbG8gd29ybGQ"));
  CHECK(!DecodeBase64("hello world!"));
  CHECK(!DecodeBase64("aGVsbG8gd29ybGQ=trailing"));
}

TEST_CASE("SplitWords: drops empty parts") {
  using Words = std::vector<std::string>;
  CHECK(sf::SplitWords(" a\t\nbc ") == Words{"a", "bc"});
  CHECK(sf::SplitWords("//a b/c", "/") == Words{"a b", "c"});
  CHECK(sf::SplitWords(" ").empty());
}

TEST_CASE("SplitAt: keeps empty parts, except after a final separator") {
  using Parts = std::vector<std::string>;
  CHECK(sf::SplitAt("", ',').empty());
  CHECK(sf::SplitAt(",a,,b", ',') == Parts{"", "a", "", "b"});
  CHECK(sf::SplitAt("a\n\n", '\n') == Parts{"a", ""});
}

TEST_CASE("HasOnlyAlphanumerics: accepts only ASCII and the listed characters") {
  CHECK(sf::HasOnlyAlphanumerics("azAZ09-.", ".-"));
  CHECK_FALSE(sf::HasOnlyAlphanumerics("a-b"));
  CHECK_FALSE(sf::HasOnlyAlphanumerics("m\xc3\xbcller"));
  CHECK_FALSE(sf::HasOnlyAlphanumerics({"a\0", 2}, "-"));
}

}  // namespace sf
