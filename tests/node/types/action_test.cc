// SPDX-License-Identifier: Apache-2.0
#include "node/types/action.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <regex>

#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("Action: each has a name of its own, and a well-formed text") {
  const std::regex name("[a-z_]+\\.[a-z_]+");
  const std::string plain = R"((?:[^{}\[\]]|\{[a-z_]+\}))";
  const std::regex text("(?:" + plain + R"(|\[[a-z_]+\?)" + plain + R"(+\])+)");
  for (const ActionSpec& row : AllActions()) {
    CAPTURE(row.name);
    CHECK(std::regex_match(std::string(row.name), name));
    CHECK(std::regex_match(std::string(row.text), text));
    CHECK(std::ranges::count(AllActions(), row.name, &ActionSpec::name) == 1);
  }
}

TEST_CASE("Action: the message is filled in from extra") {
  CHECK(MessageOf(Action::kGroupScaled, {{"from", 0}, {"to", 3}}) == "group scaled from 0 to 3");
  CHECK(
      MessageOf(Action::kKeyAdded, {{"key", "{key}["}, {"read_only", false}, {"expires_at", 0}}) ==
      "key {key}[ added");
  CHECK(MessageOf(Action::kKeyAdded, {{"key", "k"}, {"read_only", true}, {"expires_at", 5}}) ==
        "key k added, read-only, expiring");
  CHECK(MessageOf(Action::kPortPublished, {{"port", "80"}, {"to", 8080}, {"sources", ""}}) ==
        "port 8080 was published as 80");
  CHECK(MessageOf(Action::kReachRefused, {{"refused_names", {"a.org", "b.org", "c.org"}}}) ==
        "names refused: a.org, b.org, c.org");
}

}  // namespace
}  // namespace sf
