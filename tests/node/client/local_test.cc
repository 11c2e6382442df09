// SPDX-License-Identifier: Apache-2.0
#include "node/client/local.h"

#include <fstream>

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::client {
namespace {

TEST_CASE("Local: STORAGE_PATH comes from the environment, the file, or the default") {
  const test::TestDirectory directory;
  const auto file = directory / "node.conf";
  CHECK(FindStorage({}, file).value() == "/srv/shakenfist");
  std::ofstream(file) << "#STORAGE_PATH=/old\nZONE=z\n";
  CHECK(FindStorage({}, file).value() == "/srv/shakenfist");
  std::ofstream(file) << "#STORAGE_PATH=/old\r\n storage-path = \"/big disk\" # new\r\n";
  CHECK(FindStorage({}, file).value() == "/big disk");
  CHECK(FindStorage({{"SHAKENFIST_STORAGE_PATH", "/given"}}, file).value() == "/given");
}

TEST_CASE("Local: the fields of a GET go to the query, and those of other methods stay") {
  const std::string body = R"({"all": true, "limit": -1, "name": "a&b c", "none": null})";
  HttpRequest get{.url = "http://localhost/events?x=1", .body = body};
  MoveFieldsToQuery(get);
  CHECK(get.url == "http://localhost/events?x=1&all=true&limit=-1&name=a%26b%20c");
  CHECK(get.body.empty());

  HttpRequest other{.method = "DELETE", .url = "http://localhost/instances", .body = body};
  MoveFieldsToQuery(other);
  CHECK(other.url == "http://localhost/instances");
  CHECK(other.body == body);
}

}  // namespace
}  // namespace sf::client
