// SPDX-License-Identifier: Apache-2.0
#include "node/options/config_file.h"

#include <algorithm>

#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("WithOptions: a value replaces its line, and all other lines stay", "[config]") {
  const std::string text =
      "# ZONE=x is an example\n#ZONE=default\nnode-ip = 192.0.2.1  # old\nSQL_URL=a";
  CHECK(WithOptions(text, {}) == text + "\n");
  CHECK(WithOptions(text, {{"ZONE", "prod"}}) ==
        "# ZONE=x is an example\nZONE=prod\nnode-ip = 192.0.2.1  # old\nSQL_URL=a\n");
  CHECK(WithOptions(text, {{"NODE_IP", "192.0.2.2"}, {"SQL_URL", ""}, {"API_PORT", "1"}}) ==
        "# ZONE=x is an example\n#ZONE=default\nNODE_IP=192.0.2.2\n#SQL_URL=\nAPI_PORT=1\n");
  CHECK(WithOptions("#ZONE=a\nZONE=b\n", {{"ZONE", "c"}}) == "#ZONE=a\nZONE=c\n");
  CHECK(WithOptions("", {{"ZONE", "c"}}) == "ZONE=c\n");
  CHECK(WithOptions("", {{"ZONE", ""}}) == "\n");
}

TEST_CASE("WithOptions: a value that could be read as a comment is quoted", "[config]") {
  CHECK(WithOptions("", {{"IMAGE_ALLOW", "a, b #c"}}) == "IMAGE_ALLOW=\"a, b #c\"\n");
  CHECK(WithOptions("", {{"IMAGE_ALLOW", "a \"b\""}}) == "IMAGE_ALLOW='a \"b\"'\n");
}

TEST_CASE("WithOptions: the default file has a place for each option", "[config]") {
  const std::string text = WithOptions(DefaultFile(), {{"SQL_URL", "mysql://a:b@c/d"}});
  CHECK(text.contains("\nSQL_URL=mysql://a:b@c/d\n"));
  CHECK(std::ranges::count(text, '\n') == std::ranges::count(DefaultFile(), '\n'));
  CHECK(WithOptions(text, {{"SQL_URL", ""}}) == DefaultFile());
}

}  // namespace
}  // namespace sf
