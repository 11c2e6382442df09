// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>
#include <vector>

#include "node/control/networks/network_request.h"
#include "node/store/records.h"
#include "tests/catch.h"

namespace sf::control {
namespace {

using nlohmann::json;

Result<Network> ParseLanWith(const json& fields) {
  json body = {{"name", "lan"},
               {"netblock", "10.0.0.0/24"},
               {"bridge", "br0"},
               {"range", "10.0.0.200-10.0.0.239"}};
  body.update(fields);
  return ParseNetworkRequest(body, Caller::System());
}

std::string StoredLanWith(const json& fields) {
  return ToString(ParseLanWith(fields).value().lan.value_or(Lan()));
}

}  // namespace

TEST_CASE("LAN: the router and the name server default to the first address") {
  CHECK(StoredLanWith({{"provide_nat", false}}) == "br0 10.0.0.200-10.0.0.239 10.0.0.1 10.0.0.1");
  CHECK(StoredLanWith({{"bridge", "br-lan.20"},
                       {"range", "10.0.0.1 - 10.0.0.2"},
                       {"router", "10.0.0.254"},
                       {"dns_server", "192.0.2.53"}}) ==
        "br-lan.20 10.0.0.1-10.0.0.2 10.0.0.254 192.0.2.53");
}

TEST_CASE("LAN: a refusal names its field") {
  const std::vector<std::pair<std::string, json>> mistakes = {
      {"bridge", nullptr},
      {"bridge", "docker0"},
      {"bridge", "br-0123456789ab"},
      {"bridge", "br-vxlan-00002a"},
      {"bridge", "br 0"},
      {"bridge", "../br0"},
      {"bridge", "sixteen-letters0"},
      {"netblock", "auto"},
      {"range", nullptr},
      {"range", "10.0.0.9"},
      {"range", "10.0.0.9-"},
      {"range", "10.0.0.9-10.0.0.9"},
      {"range", "10.0.0.9-10.0.0.8"},
      {"range", "10.0.0.1-10.0.0.9"},
      {"range", "10.0.0.9-10.0.0.255"},
      {"router", "10.0.1.1"},
      {"router", "box"},
      {"dns_server", "10.0.0.239"},
      {"provide_nat", true},
      {"provide_dhcp", true},
      {"provide_dns", true},
      {"ipv6", true},
      {"reach", json::array()},
      {"reach", json::array({"example.com"})}};
  for (const auto& mistake : mistakes) {
    INFO(mistake.first << " " << mistake.second.dump());
    const auto parsed = ParseLanWith({{mistake.first, mistake.second}});
    REQUIRE_FALSE(parsed);
    CHECK(parsed.error().code == Code::kInvalid);
    CHECK(parsed.error().field == mistake.first);
  }
}

TEST_CASE("LAN: saved rows keep it, and those of older releases have none") {
  const Network network = ParseLanWith(json::object()).value();
  json saved = Encoded(network);
  CHECK(Decoded<Network>(json::parse(saved.dump()), "network").value().lan == network.lan);
  saved.erase("lan");
  CHECK_FALSE(Decoded<Network>(json::parse(saved.dump()), "network").value().lan.has_value());

  Hardware hardware;
  REQUIRE(FromText(R"({"architecture":"amd64","devices":[],"memory_percent":100})", hardware));
  CHECK(hardware.LacksBridge("br0") == "has no bridge br0");
  REQUIRE(FromText(ToString(Hardware{.bridges = {{"br0", ""}}}), hardware));
  CHECK(hardware.LacksBridge("br0").empty());
}

}  // namespace sf::control
