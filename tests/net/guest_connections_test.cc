// SPDX-License-Identifier: Apache-2.0
#include "net/guest_connections.h"

#include "tests/catch.h"

#include <nlohmann/json.hpp>

TEST_CASE("ParseConnections: reads a set as nft lists it") {
  CHECK(sf::net::ParseConnections({{"name", "open"}}).empty());

  const auto found = sf::net::ParseConnections(nlohmann::json::parse(R"({"name": "open", "elem": [
    {"elem": {"val": {"concat": ["02:00:00:00:00:01", "10.0.0.2", 256, "192.0.2.4", 80]},
              "expires": 3599}},
    {"elem": {"val": {"concat": ["02:00:00:00:00:0a", "10.0.0.3", 65535, "192.0.2.5", 443]},
              "expires": 1}}]})"));
  REQUIRE(found.size() == 2);
  const sf::net::GuestConnection last = {
      .mac = "02:00:00:00:00:0a", .guest = {{0x0a000003}, 65535}, .peer = {{0xc0000205}, 443}};
  CHECK(found.back() == last);
}
