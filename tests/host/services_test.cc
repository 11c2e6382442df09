// SPDX-License-Identifier: Apache-2.0
// sf-services with real links and a real dnsmasq, without its container.
#include "net/services/services.h"

#include <signal.h>

#include <algorithm>
#include <cstdlib>

#include "net/mesh.h"
#include "node/base/file_descriptor.h"
#include "served.h"
#include "services_bed.h"
#include "tests/catch.h"
#include "tests/host/freeze.h"
#include "tests/paths.h"

namespace {

using namespace services_bed;
using namespace sf::net;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using sf::IpAddress;

std::size_t Legs() {
  const auto links = Netlink::Open().value().Links().value();
  return static_cast<std::size_t>(std::ranges::count(links, "veth", &Link::kind));
}

}  // namespace

TEST_CASE("Services: a guest gets its own address, and an unknown client none", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5, 2);
    Served served({network});
    REQUIRE(served.Serves(1));
    CHECK(Lease(network, GuestMac(0)) == "10.1.0.10");
    CHECK(Lease(network, GuestMac(1)) == "10.1.0.11");
    CHECK(Lease(network, "02:00:00:00:ff:ff", 3).empty());
  });
}

TEST_CASE("Services: only a network with a way out gives its guests a router", "[host]") {
  InNewNamespace([] {
    const auto closed = Network(5);
    auto open = Network(6);
    open.floating_gateway = IpAddress::Parse("192.168.20.6").value();
    Served served({closed, open});
    REQUIRE(served.Serves(2));
    const auto lease = [&](const WantedNetwork& network) {
      return AsGuest(network, fmt::format(R"(
          script=$(mktemp) && printf '#!/bin/sh\necho "$1 $ip by <$router>"\n' >$script &&
          chmod +x $script && ip link set eth0 address {} up &&
          busybox udhcpc -f -n -q -i eth0 -t 60 -T 1 -A 0 -s $script; rm $script)",
                                          GuestMac(0)));
    };
    CHECK_THAT(lease(closed), Contains("bound 10.1.0.10 by <>"));
    CHECK_THAT(lease(open), Contains("bound 10.1.0.10 by <10.1.0.1>"));
  });
}

TEST_CASE("Services: networks may have the same addresses and the same MACs", "[host]") {
  InNewNamespace([] {
    auto first = Network(5), second = Network(6);
    second.hosts[0].address = second.netblock.At(77);
    Served served({first, second});
    REQUIRE(served.Serves(2));
    CHECK(Lease(first, GuestMac(0)) == "10.1.0.10");
    CHECK(Lease(second, GuestMac(0)) == "10.1.0.77");
  });
}

TEST_CASE("Services: guests come and go, and an address goes to its new owner", "[host]") {
  InNewNamespace([] {
    auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    REQUIRE(Lease(network, GuestMac(0)) == "10.1.0.10");
    network.hosts.push_back({.mac = GuestMac(1), .address = network.netblock.At(11), .name = ""});
    served.Want({network});
    CHECK(Eventually([&] { return Lease(network, GuestMac(1)) == "10.1.0.11"; }));
    CHECK(served.Status().networks[network.uuid].starts == 1);
    const int dnsmasq = served.Dnsmasq(network);
    network.hosts.erase(network.hosts.begin());
    network.hosts[0].address = network.netblock.At(10);
    served.Want({network});
    CHECK(Eventually([&] { return Lease(network, GuestMac(1)) == "10.1.0.10"; }));
    CHECK(Lease(network, GuestMac(0), 3).empty());
    CHECK(served.Dnsmasq(network) == dnsmasq);
  });
}

TEST_CASE("Services: a dnsmasq that is started anew on purpose is back at once, and no death",
          "[host]") {
  InNewNamespace([] {
    auto network = Network(5, 150);
    Served served({network});
    REQUIRE(served.Serves(1));
    REQUIRE(Lease(network, GuestMac(0)) == "10.1.0.10");
    const DhcpHost next{.mac = GuestMac(200), .address = network.netblock.At(10), .name = "next"};
    network.hosts = {next};
    int dnsmasq = served.Dnsmasq(network);
    served.Want({network});
    CHECK(Lease(network, next.mac) == "10.1.0.10");
    CHECK(served.Dnsmasq(network) == dnsmasq);
    for (const std::uint64_t server : {2U, 3U, 4U}) {
      network.dns_servers = {network.netblock.At(server)};
      dnsmasq = served.Dnsmasq(network);
      served.Want({network});
      REQUIRE(served.IsRenewed(network, dnsmasq));
    }
    CHECK(served.Status().networks[network.uuid].starts == 1);
  });
}

TEST_CASE("Services: a network that changes its shape is made anew, one that goes is gone",
          "[host]") {
  InNewNamespace([] {
    auto network = Network(5);
    Served served({network, Network(6)});
    REQUIRE(served.Serves(2));
    const auto since = served.Status().networks[network.uuid].since;
    network.mtu = 1400;
    served.Want({network});
    REQUIRE(Eventually([&] {
      const auto status = served.Status();
      return status.networks.size() == 1 && status.networks.contains(network.uuid) &&
             status.networks.at(network.uuid).since != since;
    }));
    CHECK(Eventually([] { return Legs() == 1; }));
    CHECK(Lease(network, GuestMac(0)) == "10.1.0.10");
  });
}

TEST_CASE("Services: after a thaw what is too old goes down first", "[host][alone]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    const int dnsmasq = served.Dnsmasq(network);
    served.FallSilent(1s);
    for (const pid_t pid : {served.pid(), dnsmasq}) sf::test::FreezeProcess(pid);
    const BootTime end = BootTimeNow() + 1500ms;
    REQUIRE(Eventually([&] { return BootTimeNow() > end; }));
    // In this order, as sf-services kills the other at once.
    for (const pid_t pid : {dnsmasq, served.pid()}) REQUIRE(::kill(pid, SIGCONT) == 0);
    CHECK(Eventually([&] { return Legs() == 0 && ::kill(dnsmasq, 0) != 0; }, 500ms));
  });
}

TEST_CASE("Services: a killed dnsmasq is restarted", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    REQUIRE(::kill(served.Dnsmasq(network), SIGKILL) == 0);
    REQUIRE(Eventually([&] { return served.Status().networks[network.uuid].starts == 2; }));
    CHECK(Lease(network, GuestMac(0)) == "10.1.0.10");
  });
}

TEST_CASE("Services: a network whose links somebody deletes is connected again", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    const std::string bridge = BridgeName(network.vni);
    for (const std::string& link : {std::string("sf-leg-000005"), bridge}) {
      CAPTURE(link);
      const int dnsmasq = served.Dnsmasq(network);
      Netlink netlink = Netlink::Open().value();
      REQUIRE(netlink.Do(RemoveLink{netlink.FindLink(link).value().index}));
      if (link == bridge) MakeBridge(network);
      REQUIRE(served.IsRenewed(network, dnsmasq));
      CHECK(Lease(network, GuestMac(0)) == "10.1.0.10");
    }
  });
}

TEST_CASE(
    "Services: without heartbeats of the daemon all networks stop, and start again with the next "
    "one",
    "[host][alone]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    const int dnsmasq = served.Dnsmasq(network);
    served.FallSilent();
    const BootTime spoke = BootTimeNow();
    REQUIRE(Eventually([] { return Legs() == 0; }));
    const BootTime silence = BootTimeNow() - spoke;
    CHECK(silence > kOrphanLimit - 100ms);
    CHECK(silence < kOrphanLimit + 300ms);
    CHECK(Eventually([&] { return ::kill(dnsmasq, 0) != 0; }));
    CHECK(Lease(network, GuestMac(0), 1).empty());
    served.StartBeating();
    REQUIRE(served.Serves(1));
    CHECK(Lease(network, GuestMac(0)) == "10.1.0.10");
  });
}

TEST_CASE("Services: guests that knew another gateway learn the new one", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    served.FallSilent(0s);
    REQUIRE(Eventually([&] { return !served.Status().serving && Legs() == 0; }));
    sf::test::FreezeProcess(served.pid());  // until the guest listens
    served.StartBeating();
    // It asks for nothing: so what changes its mind is what it is told.
    const std::string said =
        AsGuest(network,
                "ip link set eth0 up; ip address add 10.1.0.10/24 dev eth0; "
                "ip neighbour add 10.1.0.1 lladdr 02:00:00:00:00:99 dev eth0 nud stale; " +
                    fmt::format("kill -CONT {}; ", served.pid()) +
                    "for i in $(seq 600); do sleep 0.1; "
                    "ip neighbour show 10.1.0.1 | grep -q 02:00:00:00:00:99 || break; done; "
                    "ip neighbour show 10.1.0.1");
    CHECK_THAT(said, Catch::Matchers::Contains("lladdr") &&
                         !Catch::Matchers::Contains("02:00:00:00:00:99"));
  });
}

TEST_CASE("Services: a namesake in DNS is the guest of this network", "[host]") {
  InNewNamespace([] {
    auto network = Network(5);
    network.dns = true;
    network.domain = "example.com";
    Served served({network});
    REQUIRE(served.Serves(1));
    const std::string said =
        AsGuest(network,
                "ip link set eth0 up; ip address add 10.1.0.99/24 dev eth0; "
                "ping -c 1 -W 2 10.1.0.1; "
                // A network counts as served before its dnsmasq listens.
                "for i in $(seq 300); do "
                "busybox nslookup -type=a guest-0.example.com 10.1.0.1 && break; sleep 0.1; done");
    CHECK_THAT(said,
               Catch::Matchers::Contains("1 received") && Catch::Matchers::Contains("10.1.0.10\n"));
  });
}

TEST_CASE("Services: a lower term is ignored", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    served.term = 7;
    served.Want({network});
    served.StartBeating();
    REQUIRE(served.Serves(1));
    REQUIRE(Eventually([&] { return served.Status().term == 7; }));
    served.term = 6;
    served.FallSilent(0s);
    const auto refused = served.folder.Write({.cluster_id = kCluster, .term = 6}, {},
                                             sf::Templates::Load({}).value());
    CHECK(refused.error().code == sf::Code::kConflict);
    served.Replace("services.json",
                   ToJson(WantedServices{.cluster_id = kCluster, .term = 6, .networks = {}}));
    CHECK_FALSE(Eventually([&] { return served.Status().networks.empty(); }, 1s));
  });
}

TEST_CASE("Services: whoever hears in one mesh that another serves serves none, and says the same",
          "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network, Network(6)});
    const int far = AddPort(network);
    const TermSocket other = TermSocket::Open().value();
    REQUIRE(served.Serves(2));
    REQUIRE(Eventually([&] { return other.Heard(served.key) == served.term; }));
    const auto ended = [&](std::uint64_t term, const TermKey& key) {
      other.Tell(far, term, key);
      return served.Status().networks.empty();
    };
    CHECK_FALSE(Eventually([&] { return ended(1, served.key); }, 500ms));
    CHECK_FALSE(Eventually([&] { return ended(2, MakeTermKey("a guest's")); }, 500ms));
    CHECK(Eventually([&] { return ended(2, served.key); }));
    CHECK(Eventually([&] { return Legs() == 2; }));  // Those of the port.
    CHECK_FALSE(Eventually([&] { return !served.Status().networks.empty(); }, 1s));
    served.term = 3;
    served.Want({network, Network(6)});
    served.StartBeating();
    CHECK(served.Serves(2));
  });
}

TEST_CASE("Services: an invalid file affects only its own network", "[host]") {
  InNewNamespace([] {
    const auto first = Network(5), second = Network(6);
    Served served({first, second});
    REQUIRE(served.Serves(2));
    served.Replace(first.uuid.value + ".json", "{");
    served.Replace(
        "services.json",
        ToJson(WantedServices{.cluster_id = kCluster, .term = 1, .networks = {first.uuid}}));
    CHECK(Eventually([&] { return served.Status().errors.contains(first.uuid); }));
    CHECK(served.Serves(1));
    CHECK(served.Status().networks.contains(first.uuid));
  });
}

TEST_CASE("Services: a foreign bridge is not joined", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    const auto other = Network(6);
    MakeBridge(other);
    Netlink netlink = Netlink::Open().value();
    const int bridge = netlink.FindLink("br-vxlan-000006").value().index;
    REQUIRE(netlink.Do(SetLink{.index = bridge, .alias = "a stranger's"}));
    served.Want({network, other});
    CHECK(Eventually([&] { return served.Status().errors.contains(other.uuid); }));
    CHECK(served.Serves(1));
    CHECK(Legs() == 1);
  });
}

TEST_CASE("Services: a killed sf-services leaves nothing", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    const int dnsmasq = served.Dnsmasq(network);
    served.End();
    CHECK(Eventually([] { return Legs() == 0; }));
    CHECK(Eventually([&] { return ::kill(dnsmasq, 0) != 0; }));
  });
}
