// SPDX-License-Identifier: Apache-2.0
#include "node/types/reach.h"

#include "node/types/sources.h"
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

TEST_CASE("Reach: internet includes all names, but keeps the netblocks beside it") {
  const Reach reach = Of(R"([" Internet", "example.com", "10.0.5.7", "8.8.8.0/24"])");
  CHECK(sf::ReachView(reach) == json{"10.0.5.7/32", "8.8.8.0/24", "internet"});
  CHECK(sf::WithoutInternet(reach) == Reach{"10.0.5.7/32", "8.8.8.0/24"});
  CHECK(sf::WithoutInternet(Of(R"(["internet"])")) == Of("[]"));
  CHECK(sf::WithoutInternet({}).empty());
  CHECK_FALSE(sf::ParseReach({sf::kInternet}));
}

TEST_CASE("Reach: the host name internet of an older release stays a name, also in an export") {
  const Reach stored = {"internet"};
  CHECK(sf::Narrowed(Of(R"(["example.com", "8.8.8.8"])"), stored) == Of("[]"));
  CHECK(sf::ReachView(stored) == json{"internet."});
  CHECK(sf::ParseReach(sf::ReachView(stored)).value() == stored);
}

TEST_CASE("Narrowed: internet allows names, and netblocks without a private address") {
  const Reach bound = Of(R"(["internet", "10.0.5.0/24"])");
  const auto [asked, allowed] = GENERATE(table<const char*, const char*>(
      {{R"(["internet"])", R"(["internet"])"},
       {R"(["internet", "10.0.0.0/8", "8.8.8.8"])", R"(["internet", "10.0.5.0/24"])"},
       {R"(["example.com", "8.0.0.0/7"])", R"(["example.com", "8.0.0.0/7"])"},
       {R"(["8.0.0.0/5"])", R"(["10.0.5.0/24"])"},
       {R"(["192.168.1.1", "100.0.0.0/8", "169.254.169.254"])", "[]"},
       {R"(["2001:db8::/32", "fd00::/8"])", R"(["2001:db8::/32"])"},
       {R"(["::/0"])", "[]"},
       {"[]", "[]"}}));
  CHECK(sf::Narrowed(Of(asked), bound) == Of(allowed));
  CHECK(sf::Narrowed(bound, Of(asked)) == Of(allowed));
}

TEST_CASE("ParseSources: only the word all lifts a limit") {
  const auto parse = [](const char* text) { return sf::ParseSources(json::parse(text), "from"); };
  CHECK(parse("null").value() == std::nullopt);
  CHECK(parse(R"("all")").value() == sf::Sources::All());
  CHECK(parse(R"(["All"])").value() == sf::Sources::All());
  CHECK(parse(R"(["203.0.113.0/24, 2001:DB8::1,", " 203.0.113.9"])").value() ==
        sf::Sources::Only({"2001:db8::1/128", "203.0.113.0/24"}));
  for (const char* wrong :
       {"[]", R"("")", R"([","])", R"("none")", R"("all,10.0.0.1")", "true", "[7]",
        R"("example.com")", R"("internet")", R"("10.0.0.1/8")", R"("::1/64")"}) {
    CAPTURE(wrong);
    CHECK_FALSE(parse(wrong));
  }
}

TEST_CASE("Reach: the cluster's list is the internet until it is set") {
  CHECK(sf::DefaultReach("") == sf::Reach{sf::kInternet});
  CHECK(sf::DefaultReach("-") == sf::Reach{sf::kNoReach});
  CHECK(sf::DefaultReach("10.0.0.5/32 @internet") == sf::Reach{"10.0.0.5/32", sf::kInternet});
}

TEST_CASE("Reach: only a netblock of its family allows a private address") {
  for (const char* address : {"10.0.0.5", "100.64.0.1", "fd00::5"}) {
    CAPTURE(address);
    CHECK(sf::AllowsAddress({}, address));
    CHECK_FALSE(sf::AllowsAddress({sf::kInternet, "example.com"}, address));
    CHECK_FALSE(sf::AllowsAddress({sf::kNoReach}, address));
  }
  CHECK(sf::AllowsAddress({sf::kInternet}, "192.0.2.1"));
  CHECK(sf::AllowsAddress({sf::kInternet}, "2001:db8::1"));
  CHECK(sf::AllowsAddress({"10.0.0.0/24"}, "10.0.0.5"));
  CHECK(sf::AllowsAddress({"fd00::/8"}, "fd00::5"));
  CHECK_FALSE(sf::AllowsAddress({"10.0.0.0/24", "::/0"}, "10.0.1.5"));
}

TEST_CASE("ParseSources: a list has up to 64 entries") {
  json list;
  while (list.size() < sf::kMaxSources) list.push_back(fmt::format("10.0.{}.0/25", list.size()));
  CHECK(sf::ParseSources(list, "from").value().value_or(sf::Sources::All()).netblocks().size() ==
        64);
  list.push_back("10.1.0.1");
  CHECK(sf::ParseSources(list, "from").error().message ==
        "from has 65 entries; at most 64 are allowed");
}

}  // namespace
