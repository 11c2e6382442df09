// SPDX-License-Identifier: Apache-2.0
#include "net/nat_rules.h"

#include "tests/catch.h"

namespace sf::net {
namespace {

Endpoint At(const char* address, std::uint16_t port = 0) {
  return {IpAddress::Parse(address).value(), port};
}

TEST_CASE("IsOutdated: a flow that the current rules would translate differently") {
  WantedNetwork network;
  network.floating_gateway = At("192.168.20.5").address;
  network.publish_address = At("10.99.0.50").address;
  network.floating = {{At("192.168.20.77").address, At("10.1.0.10").address}};
  network.published = {{443, At("10.1.0.11").address, 8443}};
  const auto inward = [&](const Endpoint& to, const Endpoint& guest) {
    Flow flow;
    flow.inward = true;
    flow.to = to;
    flow.led_to = guest;
    return IsOutdated(network, flow);
  };
  CHECK_FALSE(inward(At("192.168.20.77", 53), At("10.1.0.10", 53)));
  CHECK(inward(At("192.168.20.77", 53), At("10.1.0.11", 53)));
  CHECK(inward(At("192.168.20.78"), At("10.1.0.10")));
  for (const char* outside : {"192.168.20.5", "10.99.0.50"}) {
    CHECK_FALSE(inward(At(outside, 443), At("10.1.0.11", 8443)));
    CHECK(inward(At(outside, 443), At("10.1.0.11", 443)));
    CHECK(inward(At(outside, 443), At("10.1.0.10", 8443)));
    CHECK(inward(At(outside, 80), At("10.1.0.11", 80)));
  }
  network.public_addresses = {At("203.0.113.7").address};
  CHECK(inward(At("203.0.113.7", 443), At("10.1.0.11", 8443)));
  network.published[0].is_public = true;
  CHECK_FALSE(inward(At("203.0.113.7", 443), At("10.1.0.11", 8443)));
  network.published[0].protocol = Protocol::kUdp;
  CHECK(inward(At("203.0.113.7", 443), At("10.1.0.11", 8443)));
  network.published = {{{100, 200}, At("10.1.0.11").address, {100, 200}}};
  CHECK_FALSE(inward(At("192.168.20.5", 100), At("10.1.0.11", 100)));
  CHECK_FALSE(inward(At("192.168.20.5", 200), At("10.1.0.11", 200)));
  CHECK(inward(At("192.168.20.5", 201), At("10.1.0.11", 201)));
  CHECK(inward(At("192.168.20.5", 150), At("10.1.0.11", 151)));
  const auto outward = [&](const Endpoint& guest, const Endpoint& seen_from) {
    Flow flow;
    flow.from = guest;
    flow.seen_from = seen_from;
    return IsOutdated(network, flow);
  };
  CHECK_FALSE(outward(At("10.1.0.11", 4000), At("192.168.20.5", 4001)));
  CHECK_FALSE(outward(At("10.1.0.10", 4000), At("192.168.20.77", 4000)));
  CHECK(outward(At("10.1.0.11", 4000), At("192.168.20.77", 4000)));
}

TEST_CASE("IsOutdated: datagrams that keep a port open to a removed source") {
  WantedNetwork network;
  network.floating = {{.outside = At("192.168.20.77").address,
                       .inside = At("10.1.0.10").address,
                       .from = SourceList{{Netblock::Parse("203.0.113.0/24").value()}}}};
  Flow flow{.from = At("10.1.0.10", 4000),
            .to = At("198.51.100.7", 53),
            .seen_from = At("192.168.20.77", 4000),
            .led_to = At("198.51.100.7", 53),
            .is_udp = true};
  REQUIRE(IsOutdated(network, flow));
  SECTION("the peer is a source") { flow.to = flow.led_to = At("203.0.113.7", 53); }
  SECTION("they leave from another port") { flow.seen_from.port = 40000; }
  SECTION("it is the guest's own connection") { flow.is_udp = false; }
  SECTION("other ports are open") { network.floating[0].open_ports = {{.port = 22}}; }
  CHECK_FALSE(IsOutdated(network, flow));
}

}  // namespace
}  // namespace sf::net
