// SPDX-License-Identifier: Apache-2.0
#include "node/base/typed_value.h"

#include "node/base/number.h"
#include "tests/catch.h"

namespace sf {
namespace {

constexpr std::uint64_t kMebibyte = 1 << 20;

TEST_CASE("ToSize: a number without a letter counts units") {
  CHECK(ToSize("2048", kMebibyte) == 2048);
  CHECK(ToSize("2048.0", kMebibyte) == 2048);
  CHECK(ToSize("2G", kMebibyte) == 2048);
  CHECK(ToSize("1.5g", kMebibyte) == 1536);
  CHECK(ToSize(" 512 MiB ", kMebibyte) == 512);
  CHECK(ToSize("512MB", kMebibyte) == 512);
  CHECK(ToSize("1T", kGigabyte) == 1024);
  CHECK(ToSize("1048576b", kMebibyte) == 1);
  CHECK(ToSize("0", kMebibyte) == 0);
}

TEST_CASE("ToSize: anything but a whole number of units is refused") {
  for (const char* const text : {"", "G", "8X", "8Gx", "-8", "1.2.3", "512K", "0.5", "1e9", "0x10",
                                 "99999999999999999999", "eight"}) {
    CAPTURE(text);
    CHECK_FALSE(ToSize(text, kMebibyte));
  }
}

TEST_CASE("ToFlag: common words for yes and no are accepted") {
  for (const char* const text : {"true", "True", "YES", "on", "1", " yes "}) {
    CHECK(ToFlag(text) == true);
  }
  for (const char* const text : {"false", "False", "no", "OFF", "0"}) CHECK(ToFlag(text) == false);
  for (const char* const text : {"", "2", "maybe", "truely"}) CHECK_FALSE(ToFlag(text));
}

TEST_CASE("EditDistance: counts the letters to change") {
  CHECK(EditDistance("delete", "delete") == 0);
  CHECK(EditDistance("delte", "delete") == 1);
  CHECK(EditDistance("", "abc") == 3);
  CHECK(EditDistance("create", "crate") == 1);
}

TEST_CASE("NearestWord: it never suggests the opposite") {
  for (const auto& [one, other] : {std::pair("delete", "undelete"),
                                   {"import", "export"},
                                   {"encrypt", "decrypt"},
                                   {"--agent", "--noagent"}}) {
    CHECK(NearestWord({one}, other).empty());
    CHECK(NearestWord({other}, one).empty());
  }
  CHECK(NearestWord({"float", "defloat"}, "unfloat") == "defloat");
}

TEST_CASE("NearestWord: a suggestion is near, or there is none") {
  const std::vector<std::string> words = {"use", "--in", "force", "list", "create", "--memory"};
  for (const char* const far : {"ssh", "--env", "image", "-x", "", "my"})
    CHECK(NearestWord(words, far).empty());
  CHECK(NearestWord(words, "lst") == "list");
  CHECK(NearestWord(words, "lsit") == "list");
  CHECK(NearestWord(words, "craete") == "create");
  CHECK(NearestWord(words, "--mem") == "--memory");
  CHECK(NearestWord(words, "-memroy") == "--memory");
}

}  // namespace
}  // namespace sf
