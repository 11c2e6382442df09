// SPDX-License-Identifier: Apache-2.0
#include "images/route.h"

#include "tests/catch.h"

namespace sf::images {
namespace {

TEST_CASE("Route: it has each server once, with the IPv4 address that an IPv6 one stands for") {
  Route route;
  for (const char* address : {"10.0.0.5", "", "::ffff:10.0.0.5", "64:ff9b::a00:6", "fd00::5"})
    route = ExtendRoute(route, {"http://a/x", "a", address});
  CHECK(route == Route{"a/10.0.0.5", "a/10.0.0.6", "a/fd00::5"});
  CHECK(ServersOf(route).back().host == "a");
  CHECK(ServersOf(route).back().address == "fd00::5");
}

TEST_CASE("Route: it has the server behind a proxy, and not the proxy") {
  CHECK(ExtendRoute({}, {"http://[fd00::5]/x", "[fd00::5]", "192.0.2.1", true}) ==
        Route{"[fd00::5]/fd00::5"});
}

TEST_CASE("Route: a guess reads each notation of an address") {
  CHECK(GuessRoute("http://167772165:8000/x") == Route{"10.0.0.5/10.0.0.5"});
}

}  // namespace
}  // namespace sf::images
