// SPDX-License-Identifier: Apache-2.0
#include "node/api/body.h"

#include <string>

#include "node/types/codec.h"
#include "tests/catch.h"

namespace sf::api {

using nlohmann::json;

TEST_CASE("ParseBody: an empty body is an empty object") {
  CHECK(ParseBody("").value() == json::object());
  CHECK(ParseBody(" \r\n").value() == json::object());
  CHECK(ParseBody("null").value() == json::object());
}

TEST_CASE("ParseBody: a body of many byte-order marks is refused like any other") {
  std::string marks;
  for (int i = 0; i < 300'000; ++i) marks += "\xef\xbb\xbf";
  CHECK(ParseBody(marks).error().code == Code::kInvalid);
  CHECK(ParseBody("\xef\xbb\xbf{\"a\": 1}").value() == json{{"a", 1}});
}

TEST_CASE("ParseBody: anything but a JSON object in UTF-8 is refused") {
  for (const char* text : {"{", "[]", "1", "\"x\"", "{\"a\":1} x", "{\"a\":\"\xff\"}"}) {
    CAPTURE(text);
    CHECK(ParseBody(text).error().code == Code::kInvalid);
  }
}

TEST_CASE("ParseBody: UTF-8 and UTF-16 with a byte-order mark are accepted") {
  const std::string utf16(
      "\xff\xfe{\0\"\0a\0\"\0:\0"
      "1\0}\0",
      16);
  for (const std::string& body : {std::string("\xef\xbb\xbf{\"a\":1}"), utf16}) {
    const auto parsed = ParseBody(body);
    REQUIRE(parsed);
    CHECK(*parsed == json{{"a", 1}});
  }
  CHECK_THAT(ParseBody(utf16.substr(2)).error().message,
             Catch::Matchers::Contains("UTF-16 without a byte-order mark"));
}

// Printing JSON recurses: a megabyte of brackets once ended the process.
TEST_CASE("ParseBody: deep nesting is refused, but brackets in strings do not count") {
  const std::string deep(1'000'000, '[');
  CHECK(ParseBody("{\"a\":" + deep + "}").error().code == Code::kInvalid);
  CHECK(ParseBody("{\"a\":\"" + deep + "\\\"[\"}"));
}

TEST_CASE("ReadField: the error for a wrong type names the field") {
  const json body = {
      {"name", 1}, {"cpus", "many"}, {"flag", "perhaps"}, {"big", 18446744073709551615U}};
  const std::string in = "disk[0]";
  CHECK(ReadField<std::string>(body, "name", {}, in).error().message ==
        "disk[0].name is not a string");
  CHECK(ReadField<std::int64_t>(body, "cpus", {}, in).error().message ==
        "disk[0].cpus is not a whole number");
  CHECK(ReadField<std::int64_t>(body, "big", {}, in).error().message ==
        "disk[0].big is not a whole number");
  CHECK(ReadField<bool>(body, "flag", {}, in).error().message ==
        "disk[0].flag must be true or false");
  CHECK(ReadField<std::string>(body, "absent", {.required = true}, in).error().message ==
        "disk[0].absent is missing");
}

TEST_CASE("ReadField: numbers and flags may be text, as some clients send them") {
  const json body = {{"limit", "5"}, {"yes", "true"}, {"no", ""}, {"high", 10}};
  const FieldRules digit{.least = 1, .most = 9};
  CHECK(ReadField<std::int64_t>(body, "limit", digit).value() == 5);
  CHECK(ReadField<bool>(body, "yes").value());
  CHECK(ReadField<std::optional<bool>>(body, "no").value() == false);
  CHECK(ReadField<std::int64_t>(body, "high", digit).error().message ==
        "high is 10, but must be between 1 and 9");
  CHECK_FALSE(ReadField<std::optional<std::int64_t>>(body, "absent", digit).value());
}

TEST_CASE("ReadField: a number like 2048.0 is whole") {
  const json body = json::parse(
      R"({"memory": 2048.0, "cpus": 1e0, "half": 0.5, "huge": 1e300, "edge": 9223372036854775808.0})");
  CHECK(ReadField<std::int64_t>(body, "memory").value() == 2048);
  CHECK(ReadField<std::int64_t>(body, "cpus").value() == 1);
  for (const char* key : {"half", "huge", "edge"}) {
    CAPTURE(key);
    CHECK_THAT(ReadField<std::int64_t>(body, key).error().message, Catch::EndsWith("whole number"));
  }
}

TEST_CASE("ReadField: trailing blanks are removed from names, because SQL ignores them") {
  const json body = {{"name", "front \r\n"}, {"inner", " a b"}, {"blank", "  "}};
  const FieldRules required{.required = true, .is_name = true};
  CHECK(ReadField<std::string>(body, "name", required).value() == "front");
  CHECK(ReadField<std::string>(body, "inner", required).value() == " a b");
  CHECK_FALSE(ReadField<std::optional<std::string>>(body, "blank", {.is_name = true}).value());
  CHECK(ReadField<std::string>(body, "blank", required).error().message == "blank is missing");
}

TEST_CASE("WithQuery: the query only sets fields that the body does not have") {
  const std::map<std::string, std::string> query{{"limit", "3"}, {"all", "true"}, {"odd", "a\xff"}};
  CHECK(WithQuery(query, {{"limit", 5}}) ==
        json{{"limit", 5}, {"all", "true"}, {"odd", "a\uFFFD"}});
  CHECK(WithQuery({}, {{"a", 1}}) == json({{"a", 1}}));
}

TEST_CASE("IsName: accepts what is valid as a name in a path") {
  CHECK(IsName("a"));
  CHECK(IsName("team-1.prod_x"));
  for (const std::string& text :
       {std::string(), std::string("-a"), std::string("a/b"), std::string("a b"),
        std::string("a\0b", 3), std::string(64, 'a')}) {
    CAPTURE(text);
    CHECK_FALSE(IsName(text));
  }
}

}  // namespace sf::api
