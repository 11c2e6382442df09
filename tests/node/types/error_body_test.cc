// SPDX-License-Identifier: Apache-2.0
#include <nlohmann/json.hpp>

#include "node/types/error.h"
#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("ErrorBody: each 404 has the words that the original's Go client looks for") {
  CHECK(ErrorBody(404, {.message = "instance a not found"})["error"] == "instance a not found");
  CHECK(ErrorBody(404, {.message = "no such instance"})["error"] == "not found: no such instance");
  CHECK(ErrorBody(409, {.message = "it is busy"})["error"] == "it is busy");
}

TEST_CASE("ErrorBody: a missing field and a second field are named") {
  CHECK(ErrorBody(400, MissingField("name").error())["field_missing"] == true);
  CHECK(ErrorBody(400, WrongPair("a", "requires", "b").error())["other_field"] == "b");
  CHECK(ErrorBody(400, WrongField("a", "is wrong").error()).size() == 4);
}

}  // namespace
}  // namespace sf
