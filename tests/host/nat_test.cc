// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>

#include <fstream>

#include "nat_bed.h"
#include "net/egress.h"
#include "net/services/network_namespace.h"
#include "net/services/served_network.h"

using namespace nat_bed;
using Catch::Matchers::Contains;

TEST_CASE("Nat: guests reach an outside that knows nothing of them, and not each other's network",
          "[host]") {
  InNewNamespace([] {
    WantedNetwork closed = Network(7);
    closed.dhcp = false;
    NatHost host({WithNat(5, "192.168.20.5"), WithNat(6, "192.168.20.6"), closed});
    const auto first = host.Guest(0, 10), second = host.Guest(1, 10), third = host.Guest(2, 10);
    CHECK(first->Reaches("10.99.0.2"));
    CHECK(second->Reaches("10.99.0.2"));
    CHECK(first->Reaches("192.168.20.6"));  // The other's gateway is of the outside.
    CHECK(!third->Reaches("10.99.0.2", 1));
    CHECK(!second->Reaches("10.1.0.11", 1));
    // Nobody is routed who is none of a guest's.
    const Station internal("nic1", "10.98.0.2");
    Shell("ip address add 10.98.0.1/24 dev nic1");
    internal.Run("ip route add default via 10.98.0.1");
    host.outside.Run("ip route add default via 10.99.0.1");
    CHECK(!host.outside.Reaches("10.98.0.2", 1));
    CHECK(!host.outside.Reaches("10.1.0.10", 1));
    CHECK(!first->Reaches("10.98.0.2", 1));
  });
}

TEST_CASE("Nat: guests cannot connect to the hosts of the cloud", "[host]") {
  InNewNamespace([] {
    // From the beginning: rules that are wanted later come into force somewhat later.
    NatHost host({WithNat(5, "192.168.20.5")}, {.nodes = {Ip("10.99.0.1"), Ip("10.99.0.3")},
                                                .databases = {{Ip("10.99.0.2"), 3306}},
                                                .dns_servers = {Ip("10.99.0.3")}});
    const auto guest = host.Guest(0, 10);
    const Station& outside = host.outside;
    outside.Run("ip address add 10.99.0.3/24 dev eth0");
    const Process dns = Listen(outside.pid(), "53"), web = Listen(outside.pid(), "80"),
                  database = Listen(outside.pid(), "3306"), api = Listen(::gettid(), "80");
    const auto says = [&](const Station& who, const char* address_and_port) {
      return who.Run(CommandToHear(address_and_port)) == "hello\n";
    };
    CHECK(Eventually([&] { return says(*guest, "10.99.0.2 80"); }));
    CHECK(Eventually([&] { return says(*guest, "10.99.0.3 53"); }));
    for (const char* there : {"10.99.0.3 80", "10.99.0.2 3306", "10.99.0.1 80"}) {
      CHECK(Eventually([&] { return says(outside, there); }));
      CHECK_FALSE(says(*guest, there));
    }
    CHECK_FALSE(guest->Reaches("192.0.0.8", 1));
  });
}

// As in a cloud, where the address for metadata may be that of the name server as well.
TEST_CASE("Nat: nodes and link-local addresses are closed, whatever a copy of egress.nft says",
          "[host]") {
  InNewNamespace([] {
    const Folder copies;
    std::ofstream(copies.path() / "egress.nft") << R"(table ip {{table}} {
      flags owner
      chain postrouting {
        type nat hook postrouting priority srcnat
        oifname "{{nic}}" ip saddr {{floating}} masquerade
      }
    })";
    NatHost host({WithNat(5, "192.168.20.5")},
                 {.nodes = {Ip("10.99.0.1"), Ip("10.99.0.3")}, .dns_servers = {Ip("169.254.7.7")}},
                 copies.path());
    const auto guest = host.Guest(0, 10);
    const Station& outside = host.outside;
    outside.Run("ip address add 10.99.0.3/24 dev eth0; ip address add 169.254.7.7/16 dev eth0");
    Shell("ip route add 169.254.7.7 dev nic0 src 10.99.0.1");
    const Process dns = Listen(outside.pid(), "53"), web = Listen(outside.pid(), "80"),
                  api = Listen(::gettid(), "80");
    const auto says = [&](const char* address_and_port) {
      return guest->Run(CommandToHear(address_and_port)) == "hello\n";
    };
    CHECK(Eventually([&] { return says("10.99.0.2 80"); }));
    CHECK(Eventually([&] { return says("169.254.7.7 53"); }));
    CHECK(Shell(CommandToHear("169.254.7.7 80")) == "hello\n");
    for (const char* there : {"169.254.7.7 80", "10.99.0.3 80", "10.99.0.1 80"}) {
      CHECK_FALSE(says(there));
    }
  });
}

TEST_CASE("Nat: a floating address leads to its guest, until it does not, also in mid flow",
          "[host]") {
  InNewNamespace([] {
    auto network = WithNat(5, "192.168.20.5");
    network.floating = {{Ip("192.168.20.77"), Ip("10.1.0.10")}};
    NatHost host({network});
    host.egress.masquerade = false;
    host.Want();
    const auto guest = host.Guest(0, 10), neighbour = host.Guest(0, 11);
    const Station& outside = host.outside;
    outside.Run("ip route add 192.168.20.0/24 dev eth0");
    REQUIRE(Eventually([&] { return outside.Reaches("192.168.20.77", 1); }));
    CHECK(neighbour->Reaches("192.168.20.77"));
    CHECK(guest->Reaches("192.168.20.77"));
    CHECK_THAT(outside.Run("ip neighbour show 192.168.20.77"), Contains("lladdr"));
    // Its own calls come from there, too.
    outside.Run("ip route del 192.168.20.0/24; ip route add 192.168.20.77/32 dev eth0");
    CHECK(guest->Reaches("10.99.0.2"));
    // sf-services may not have read yet that others have no way out.
    CHECK(Eventually([&] { return !neighbour->Reaches("10.99.0.2", 1); }));

    const Process flow({"/usr/bin/nsenter", "-t", fmt::format("{}", outside.pid()), "-n",
                        "/bin/ping", "-q", "-i", "0.1", "192.168.20.77"});
    const auto answers = [&] { return outside.IcmpGoesOn(11); };
    REQUIRE(Eventually(answers));
    // Otherwise, the flow would also end when this entry expires.
    REQUIRE(outside.Run("ip neighbour change 192.168.20.77 dev eth0 nud permanent && echo done") ==
            "done\n");
    host.networks[0].floating.clear();
    host.Want();
    CHECK(Eventually([&] { return !answers(); }));
    CHECK_FALSE(outside.Reaches("192.168.20.77", 1));
    outside.Run("ip neighbour change 192.168.20.77 dev eth0 nud stale");
    CHECK_THAT(Shell("ip neighbour show proxy dev nic0"),
               !Contains("192.168.20.77") && Contains("192.168.20.5"));
    host.networks[0].floating = {{Ip("192.168.20.77"), Ip("10.1.0.11")}};
    host.Want();
    CHECK(Eventually(answers));  // It has never paused, and goes on with the other guest.
    CHECK(Eventually([&] { return outside.Reaches("192.168.20.77", 1); }));
  });
}

TEST_CASE(
    "Nat: a routed address is had by a guest itself, until it is routed no more, also in mid flow",
    "[host]") {
  InNewNamespace([] {
    auto network = WithNat(5, "192.168.20.5");
    network.routed = {Ip("192.168.20.88")};
    NatHost host({network});
    host.egress.masquerade = false;
    host.Want();
    const auto guest = host.Guest(0, 10), neighbour = host.Guest(0, 11);
    const Station& outside = host.outside;
    outside.Run("ip route add 192.168.20.0/24 dev eth0");
    CHECK_FALSE(outside.Reaches("192.168.20.88", 1));  // Nobody has taken it yet.
    guest->Run("ip address add 192.168.20.88/32 dev eth0");
    REQUIRE(Eventually([&] { return outside.Reaches("192.168.20.88", 1); }));
    CHECK(neighbour->Reaches("192.168.20.88"));
    CHECK_THAT(outside.Run("ip neighbour show 192.168.20.88"), Contains("lladdr"));
    // Nothing is translated, either way: nobody else could be answered now.
    outside.Run("ip route del 192.168.20.0/24; ip route add 192.168.20.88/32 dev eth0");
    CHECK(guest->Reaches("-I 192.168.20.88 10.99.0.2"));
    CHECK_FALSE(guest->Reaches("10.99.0.2", 1));

    const Process flow({"/usr/bin/nsenter", "-t", fmt::format("{}", guest->pid()), "-n",
                        "/bin/ping", "-q", "-i", "0.1", "-I", "192.168.20.88", "10.99.0.2"});
    const auto hears = [&] { return outside.IcmpGoesOn(2); };
    REQUIRE(Eventually(hears));
    host.networks[0].routed.clear();
    host.Want();
    CHECK(Eventually([&] { return !hears(); }));
    CHECK_FALSE(outside.Reaches("192.168.20.88", 1));
    CHECK_THAT(Shell("ip neighbour show proxy dev nic0"),
               !Contains("192.168.20.88") && Contains("192.168.20.5"));
    host.networks[0].routed = {Ip("192.168.20.88"), Ip("192.168.20.89")};
    host.Want();
    CHECK(Eventually([&] { return outside.Reaches("192.168.20.88", 1); }));
  });
}

// Docker sets the policy of all that is forwarded to "drop", and has a chain for others: what
// stands in it must stay readable to iptables, or Docker itself could no longer work with its
// table.
TEST_CASE("Nat: guests are let through even if Docker drops forwarded packets", "[host]") {
  InNewNamespace([] {
    // What passes a bridge would have to pass the filter, too: see `sf-node check`.
    Shell("! cd /proc/sys/net/bridge || echo 0 > bridge-nf-call-iptables");
    Shell("iptables -P FORWARD DROP");
    const auto rejection = [] {
      const std::string rules = Nftables::Open()->Run("list ruleset").value();
      return FindRejection(rules + RulesToCome(), GuestsKnock({.nic = "nic0"}));
    };
    REQUIRE(rejection());
    CHECK(rejection()->chain == "FORWARD");
    Shell(
        "iptables -N DOCKER-USER; iptables -A DOCKER-USER -j RETURN; "
        "iptables -I FORWARD -j DOCKER-USER");
    CHECK_FALSE(rejection());
    NatHost host({WithNat(5, "192.168.20.5")});
    CHECK(host.Guest(0, 10)->Reaches("10.99.0.2"));
    CHECK_THAT(Shell("iptables -S DOCKER-USER"),
               Contains("-i sf-out-+") && Contains("-o sf-out-+") && Contains("-j RETURN"));
    host.Resign();
    CHECK(Eventually([] { return !Shell("iptables -S DOCKER-USER").contains("sf-out"); }));
  });
}

TEST_CASE("Nat: a killed sf-services leaves nothing that has an effect, and the next one cleans up",
          "[host]") {
  InNewNamespace([] {
    NatHost host({WithNat(5, "192.168.20.5"), WithNat(6, "192.168.20.6")});
    host.outside.Run("ip route add 192.168.20.0/24 dev eth0");
    REQUIRE(host.outside.Reaches("192.168.20.5"));
    CHECK_THAT(Shell("nft list tables"), Contains("shakenfist_7e57c0de"));
    host.Kill();
    CHECK(Eventually([] { return !Shell("ip route").contains("192.168.20"); }));
    // This table only concerns links that are gone.
    CHECK(Shell("nft list tables") == "table ip shakenfist_7e57c0de_sources\n");
    host.outside.Run("ip neighbour flush all");
    CHECK_FALSE(host.outside.Reaches("192.168.20.5", 1));
    CHECK_THAT(host.outside.Run("ip neighbour"), !Contains("lladdr"));

    host.networks.pop_back();
    host.Want();
    host.Start();
    CHECK(host.outside.Reaches("192.168.20.5"));
    CHECK(Eventually([] { return !Shell("ip neighbour show proxy").contains("192.168.20.6"); }));
    host.Kill();
    Netlink netlink = Netlink::Open().value();
    CHECK(Egress(netlink).Clear(kCluster, host.egress));
    CHECK(Shell("ip neighbour show proxy").empty());
    CHECK(Shell("nft list tables").empty());
  });
}

// When sf-services is killed, the kernel removes a gateway's chains one by one, while packets are
// between them. This test holds the gateway in that moment.
TEST_CASE("Nat: the host drops packets that a dying gateway did not translate", "[host]") {
  InNewNamespace([] {
    NatHost host({WithNat(5, "192.168.20.5")});
    const auto guest = host.Guest(0, 10);
    Shell("ip route add default via 10.99.0.2");
    host.outside.Run(
        "nft add table t; nft add chain t c { type filter hook input priority 0 \\; };"
        "nft add rule t c ip saddr 10.1.0.0/24 counter");
    REQUIRE(guest->Reaches("10.99.0.2"));

    const std::string gateway = fmt::format("/proc/{}/fd/{}", host.pid(),
                                            host.Status().networks.begin()->second.name_space);
    const sf::FileDescriptor keeps_it(::open(gateway.c_str(), O_RDONLY | O_CLOEXEC));
    Shell(fmt::format("nsenter --net={} nft delete table ip shakenfist", gateway));
    host.Kill();
    CHECK_FALSE(guest->Reaches("10.99.0.2", 1));
    CHECK_THAT(Shell("ip -o link"), Contains("sf-out-"));
    CHECK_THAT(host.outside.Run("nft list table t"), Contains("counter packets 0 "));
  });
}

TEST_CASE("Nat: a new holder tells the outside where floating addresses are now", "[host]") {
  InNewNamespace([] {
    NatHost host({WithNat(5, "192.168.20.5")});
    host.Kill();
    // It asks for nothing: so what changes its mind is what it is told.
    host.outside.Run(
        "ip route add 192.168.20.0/24 dev eth0; "
        "ip neighbour replace 192.168.20.5 lladdr 02:00:00:00:00:99 dev eth0 nud stale");
    host.Start();
    CHECK(Eventually([&] {
      return !host.outside.Run("ip neighbour show 192.168.20.5").contains("02:00:00:00:00:99");
    }));
  });
}

TEST_CASE("Nat: ping asks from inside, and notices when the network is another by now", "[host]") {
  InNewNamespace([] {
    NatHost host({WithNat(5, "192.168.20.5")});
    const auto guest = host.Guest(0, 10);
    const sf::NetworkId network = host.networks[0].uuid;
    const int name_space = host.Status().networks.at(network).name_space;
    const auto inside = OpenServed(host.pid(), name_space, kCluster, network);
    REQUIRE(inside);
    const auto said = Ping(*inside, "10.1.0.10");
    REQUIRE(said);
    CHECK_THAT(*said, Catch::StartsWith("PING 10.1.0.10 (10.1.0.10) 56(84) bytes of data.\n64 "
                                        "bytes from 10.1.0.10: icmp_seq="));
    CHECK_THAT(*said, Contains("\n10 packets transmitted, 10 received"));
    CHECK_THAT(Ping(*inside, "10.1.0.99").value(), Contains("0 received, 100% packet loss"));
    for (const int other : {0, name_space + 100}) {
      CHECK(OpenServed(host.pid(), other, kCluster, network).error().code == sf::Code::kNotReady);
    }
  });
}

TEST_CASE("Nat: traffic of the host's own network is not translated again", "[host]") {
  InNewNamespace([] {
    Shell("ip link add nic0 type bridge; ip address add 10.99.0.1/24 dev nic0");
    Netlink netlink = Netlink::Open().value();
    const auto masquerades = [&](const char* floating) {
      return DescribeEgress(netlink, "nic0", Netblock::Parse(floating).value()).value().masquerade;
    };
    CHECK(masquerades("192.168.20.0/24"));
    CHECK(masquerades("10.0.0.0/8"));
    CHECK_FALSE(masquerades("10.99.0.0/24"));
    CHECK_FALSE(masquerades("10.99.0.128/25"));
    CHECK(DescribeEgress(netlink, "none", {}).error().code == sf::Code::kNotFound);
  });
}
