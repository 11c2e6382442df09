// SPDX-License-Identifier: Apache-2.0
#include "node/types/reach.h"

#include "tests/catch.h"

namespace {

using nlohmann::json;
using sf::Reach;

Reach Of(const char* list) { return sf::ParseReach(json::parse(list)).value(); }

TEST_CASE("ParseReach: a list is put in order, as people type it") {
  CHECK(Of(R"([" GitHub.com. ", "*.pypi.org", "api.github.com", "192.0.2.7", "192.0.2.0/24"])") ==
        Reach{"192.0.2.0/24", "github.com", "pypi.org"});
  CHECK(sf::ReachView(Of("null")).is_null());
  CHECK(sf::ReachView(Of("[]")) == json::array());
  for (const char* wrong :
       {"https://a.org", "a.org:443", "192.0.2.1/24", "a/#", "-", "", "a b", "#", "All"})
    CHECK_FALSE(sf::ParseReach({wrong}));
  CHECK_FALSE(sf::ParseReach("a.org"));
}

TEST_CASE("Reach: an IPv6 netblock includes only netblocks of its family") {
  CHECK(Of(R"(["2001:DB8:0::1", "2001:db8:1::/48", "2001:db8:1::7"])") ==
        Reach{"2001:db8:1::/48", "2001:db8::1/128"});
  CHECK(sf::Narrowed(Of(R"(["::/0"])"), Of(R"(["0.0.0.0/0", "a.org", "2001:db8::/32"])")) ==
        Reach{"2001:db8::/32"});
  for (const char* wrong : {"2001:db8::1/64", "::/129", "::/", "fe80::1%eth0"})
    CHECK_FALSE(sf::ParseReach({wrong}));
}

TEST_CASE("Narrowed: no list widens another one") {
  const Reach bound = Of(R"(["debian.org", "files.pypi.org", "192.0.2.0/25"])");
  CHECK(sf::Narrowed({}, bound) == bound);
  CHECK(sf::Narrowed(Of(R"(["org", "0.0.0.0/0"])"), bound) == bound);
  CHECK(sf::Narrowed(Of(R"(["deb.debian.org", "notdebian.org", "192.0.2.200"])"), bound) ==
        Reach{"deb.debian.org"});
  CHECK(sf::Narrowed(Of("[]"), bound) == Of("[]"));
  CHECK(sf::Narrowed(Of(R"(["example.com"])"), bound) == Of("[]"));
}

}  // namespace
