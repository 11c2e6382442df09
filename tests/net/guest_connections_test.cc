// SPDX-License-Identifier: Apache-2.0
#include "net/guest_connections.h"

#include "tests/catch.h"

TEST_CASE("ParseConnections: reads a set as nft lists it") {
  const std::string head = "table bridge t {\n set open { # handle 3\n flags dynamic,timeout\n";
  CHECK(sf::net::ParseConnections(head + "}\n}\n").empty());

  const auto found = sf::net::ParseConnections(
      head +
      "elements = { 02:00:00:00:00:01 . 10.0.0.2 . 256 . 192.0.2.4 . 80 expires 4d23h,\n"
      "  02:00:00:00:00:0a . 10.0.0.3 . 65535 . 192.0.2.5 . 443 }\n}\n}\n");
  REQUIRE(found.size() == 2);
  const sf::net::GuestConnection last = {
      .mac = "02:00:00:00:00:0a", .guest = {{0x0a000003}, 65535}, .peer = {{0xc0000205}, 443}};
  CHECK(found.back() == last);
}
