// SPDX-License-Identifier: Apache-2.0
#include "nat_bed.h"

using namespace nat_bed;
using Catch::Matchers::Contains;

TEST_CASE(
    "Nat: published ports lead to their guests, until they do not, also at one address for all",
    "[host]") {
  InNewNamespace([] {
    auto first = WithNat(5, "192.168.20.5"), second = WithNat(6, "192.168.20.6");
    const IpAddress everywhere = Ip("10.99.0.50");
    first.published = {{443, Ip("10.1.0.10"), 8443}};
    second.published = {{80, Ip("10.1.0.10"), 80}};
    first.publish_address = second.publish_address = everywhere;
    NatHost host({first, second});
    host.egress.publish_address = everywhere;
    host.Want();
    const auto web = host.Guest(0, 10), other = host.Guest(1, 10), neighbour = host.Guest(0, 11);
    const Process https = Listen(web->pid(), "8443"), http = Listen(other->pid(), "80");
    const Process host_itself = Listen(::gettid(), "81");
    const Station& outside = host.outside;
    outside.Run("ip route add 192.168.20.0/24 dev eth0");
    const auto hears = [&](const Station& caller, const char* address_and_port) {
      return caller.Run(CommandToHear(address_and_port)) == "hello\n";
    };
    for (const char* there :
         {"192.168.20.5 443", "192.168.20.6 80", "10.99.0.50 443", "10.99.0.50 80"}) {
      CAPTURE(there);
      CHECK(Eventually([&] { return hears(outside, there); }));
      CHECK(hears(*neighbour, there));
    }
    CHECK(Shell(CommandToHear("10.99.0.50 443")) == "hello\n");
    for (const char* there : {"192.168.20.5 80", "192.168.20.5 8443", "192.168.20.6 443",
                              "10.99.0.50 8443", "10.99.0.50 81"}) {
      CAPTURE(there);
      CHECK_FALSE(hears(outside, there));
    }
    CHECK_THAT(outside.Run("ip neighbour show 10.99.0.50"), Contains("lladdr"));

    host.networks[0].published.clear();
    host.networks[0].publish_address.reset();
    host.Want();
    CHECK(Eventually([&] { return !hears(outside, "192.168.20.5 443"); }));
    CHECK_FALSE(hears(outside, "10.99.0.50 443"));
    CHECK(hears(outside, "10.99.0.50 80"));
    host.Kill();
    outside.Run("ip neighbour flush all");
    CHECK(outside.Run(CommandToHear("10.99.0.50 80")) != "hello\n");
    CHECK_THAT(outside.Run("ip neighbour show 10.99.0.50"), !Contains("lladdr"));
  });
}

TEST_CASE("Nat: guests that share a published port take turns, but not those that leave",
          "[host]") {
  InNewNamespace([] {
    auto network = WithNat(5, "192.168.20.5");
    network.published = {{80, Ip("10.1.0.10"), 80}, {80, Ip("10.1.0.11"), 80}};
    NatHost host({network});
    const auto one = host.Guest(0, 10), other = host.Guest(0, 11);
    const Process web = Listen(one->pid(), "80");  // Only one of them answers.
    host.outside.Run("ip route add 192.168.20.0/24 dev eth0");
    const auto answers = [&] {
      int count = 0;
      for (int i = 0; i < 6; ++i) {
        if (host.outside.Run(CommandToHear("192.168.20.5 80")) == "hello\n") ++count;
      }
      return count;
    };
    CHECK(Eventually([&] { return answers() == 3; }));
    host.networks[0].published[1].leaving = true;
    host.Want();
    CHECK(Eventually([&] { return answers() == 6; }));
  });
}

TEST_CASE("Nat: a floating address lets in the ports that are open, and its guest out", "[host]") {
  InNewNamespace([] {
    auto network = WithNat(5, "192.168.20.5");
    network.floating = {{Ip("192.168.20.77"), Ip("10.1.0.10"), {{.port = 22}}}};
    NatHost host({network});
    const auto guest = host.Guest(0, 10);
    const Station& outside = host.outside;
    const Process ssh = Listen(guest->pid(), "22"), web = Listen(guest->pid(), "80"),
                  there = Listen(outside.pid(), "80");
    outside.Run("ip route add 192.168.20.0/24 dev eth0");
    const auto hears = [&](const Station& caller, const char* address_and_port) {
      return caller.Run(CommandToHear(address_and_port)) == "hello\n";
    };
    CHECK(Eventually([&] { return hears(outside, "192.168.20.77 22"); }));
    CHECK_FALSE(hears(outside, "192.168.20.77 80"));
    CHECK(outside.Reaches("192.168.20.77"));
    CHECK(hears(*guest, "10.99.0.2 80"));
    host.networks[0].floating[0].open_ports.clear();
    host.Want();
    CHECK(Eventually([&] { return hears(outside, "192.168.20.77 80"); }));
  });
}
