// SPDX-License-Identifier: Apache-2.0
#include "net/services/leases.h"

#include "tests/catch.h"

namespace sf::net {

TEST_CASE("StaleLeases: a lease is stale until dnsmasq has dropped it") {
  using Leases = std::vector<DhcpLease>;
  const auto netblock6 = Ipv6Netblock::Parse("fd00::/64").value();
  DhcpHost guest{"02:00:00:00:00:01", IpAddress::Parse("10.0.0.2").value(), "a", InstanceId("1")};
  const DhcpLease ipv4{.address = guest.address, .client = guest.mac};
  const DhcpLease ipv6{.address = guest.address, .ipv6 = true, .client = "00:04:ab", .iaid = 7};
  const std::string file =
      "1 02:00:00:00:00:01 10.0.0.2 a *\n"
      "1 02:00:00:00:00:99 10.0.0.200 dynamic *\n"
      "duid 00:03:00:01:02:53:46:47:57:01\n"
      "1 7 fd00::a00:2 a 00:04:ab\n";
  StaleLeases stale;
  stale.SetGuests({guest});
  CHECK(stale.Find(file, netblock6).empty());

  SECTION("the guest is deleted, and renews after the release") {
    stale.SetGuests({});
    CHECK(stale.Find(EmptyLeaseFile(), netblock6).empty());
    CHECK(stale.Find(file, netblock6) == Leases{ipv4, ipv6});
  }
  SECTION("another guest has the address, and the first release is lost") {
    guest.mac = "02:00:00:00:00:02";
    stale.SetGuests({guest});
    CHECK(stale.Find(file, netblock6) == Leases{ipv4, ipv6});
    CHECK(stale.Find(file, netblock6) == Leases{ipv4, ipv6});
  }
  SECTION("the guest is rebuilt while dnsmasq rewrites the file") {
    guest.instance = InstanceId("2");
    stale.SetGuests({guest});
    CHECK(stale.Find("", netblock6).empty());
    CHECK(stale.Find(file, netblock6) == Leases{ipv6});
    CHECK(stale.Find(EmptyLeaseFile(), netblock6).empty());
    CHECK(stale.Find(file, netblock6).empty());
  }
}

}  // namespace sf::net
