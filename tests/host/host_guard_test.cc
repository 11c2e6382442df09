// SPDX-License-Identifier: Apache-2.0
// A node is a network namespace with an end of a mesh. Its guests have whatever address they like.
#include "net/host_guard.h"

#include <fstream>

#include <fmt/ranges.h>
#include "net/nat_rules.h"
#include "net/netlink.h"
#include "net/nftables.h"
#include "net/term_notice.h"
#include "net/vxlan_mesh.h"
#include "services_bed.h"
#include "tests/catch.h"

namespace {

using namespace services_bed;
using namespace sf::net;
using sf::IpAddress;

constexpr char kNode[] = "10.99.0.1";

/// A node that is in no mesh yet. Its NIC leads nowhere, so all that it hears is from guests.
class Node {
 public:
  Node() {
    REQUIRE(netlink.Do(AddVeth{.name = "mesh0", .peer_name = "far0", .mtu = 1500}));
    const int nic = netlink.FindLink("mesh0").value().index;
    const Change changes[] = {NoLinkLocal{nic}, SetLink{.index = nic, .up = true},
                              AddAddress{nic, IpAddress::Parse(kNode).value(), 24}};
    REQUIRE(netlink.Do(changes));
  }
  void Join(const std::set<Vni>& vnis) {
    const VxlanMesh mesh({.cluster_id = kCluster,
                          .nic = "mesh0",
                          .local = IpAddress::Parse(kNode).value(),
                          .port = 4789});
    WantedMeshes wanted;
    for (const Vni vni : vnis) wanted.networks[vni] = Network(vni).uuid;
    REQUIRE(mesh.Keep(wanted, mesh.Read().value())->errors.empty());
  }

  Netlink netlink = Netlink::Open().value();
  const sf::Templates templates = sf::Templates::Load({}).value();
  HostGuard guard{
      {.cluster_id = kCluster, .nic = "mesh0", .local = IpAddress::Parse(kNode).value()},
      templates};
};

/// What the IP stack has counted, of IPv4 and IPv6, but for what the host says of its own accord.
std::string Received() {
  std::string all;
  for (const char* file : {"snmp", "snmp6"}) {
    std::ifstream counters(std::string("/proc/thread-self/net/") + file);
    for (std::string line; std::getline(counters, line);) {
      if (!line.contains("6Out")) all += line + '\n';
    }
  }
  return all;
}

/// Calls the node with a netmask that makes it a neighbour, in every way that is at hand.
void CallNode(Vni vni) {
  const Link bridge = Netlink::Open().value().FindLink(BridgeName(vni)).value();
  const std::string said = AsGuest(Network(vni), fmt::format(R"(
      ip address add 10.99.0.7/8 dev eth0
      ip address add fe80::7/64 dev eth0 nodad
      ip link set eth0 up
      ping -c 1 -W 1 {0}
      ip neighbour replace {0} lladdr {1:02x} dev eth0
      ping -c 1 -W 1 {0}
      bash -c 'for port in 53 4789; do echo hello >/dev/udp/{0}/$port; done'
      busybox nc -w 1 {0} 80 </dev/null
      ping -b -c 1 -W 1 10.255.255.255
      ping -c 1 -W 1 224.0.0.1
      ping -c 1 -W 1 ff02::1%eth0
      busybox udhcpc -f -n -q -i eth0 -t 1 -T 1 -A 0 -s /bin/true)",
                                                             kNode, fmt::join(bridge.mac, ":")));
  UNSCOPED_INFO(said);
}

/// How many bridges the rules name.
int Guarded() {
  int bridges = 0;
  const std::string rules = Listed();
  for (auto at = rules.find("br-"); at != rules.npos; at = rules.find("br-", at + 1)) ++bridges;
  return bridges;
}

}  // namespace

TEST_CASE("HostGuard: the host neither receives nor answers what guests send", "[host]") {
  InNewNamespace([] {
    Node node;
    node.Join({5});
    const std::string at_first = Received();
    CallNode(5);
    const std::string before = Received();
    CHECK(before != at_first);  // Else the next would prove nothing.
    REQUIRE(node.guard.Keep({}));
    CallNode(5);
    CHECK(Received() == before);
  });
}

TEST_CASE("HostGuard: nodes hear each other's notices of the term", "[host]") {
  InNewNamespace([] {
    Node node;
    node.Join({5});
    REQUIRE(node.guard.Keep({}));
    REQUIRE(node.netlink.Do(AddVeth{.name = "port", .peer_name = "other", .mtu = 1450}));
    const int port = node.netlink.FindLink("port").value().index;
    const int other = node.netlink.FindLink("other").value().index;
    const int bridge = node.netlink.FindLink(BridgeName(5)).value().index;
    const Change changes[] = {SetLink{.index = port, .master = bridge, .up = true},
                              SetLink{.index = other, .up = true}};
    REQUIRE(node.netlink.Do(changes));
    const TermSocket socket = TermSocket::Open().value();
    const TermKey key = MakeTermKey("the cluster's secret");
    CHECK(Eventually([&] {
      socket.Tell(other, 7, key);
      return socket.Heard(key) == 7;
    }));
  });
}

TEST_CASE("HostGuard: the mesh stays tracked behind a filter that opens its port to new flows only",
          "[host]") {
  const bool only_new = GENERATE(false, true);
  InNewNamespace([only_new] {
    Node node;
    node.Join({5});
    REQUIRE(Nftables::Open().value().Run(
        fmt::format("add table inet own; add chain inet own in {{ type filter hook input priority "
                    "0; policy drop; }};"
                    " add rule inet own in {} udp dport 4789 accept",
                    only_new ? "ct state new" : "")));
    REQUIRE(node.guard.Keep({}));
    CHECK((!Listed().contains("notrack")) == only_new);
  });
}

TEST_CASE("HostGuard: the rules cover each mesh, are restored, and end with the last one",
          "[host]") {
  InNewNamespace([] {
    Node node;
    REQUIRE(node.guard.Keep({}));
    CHECK(Listed().empty());

    std::set<Vni> vnis;
    for (Vni vni = 1; vni <= 300; ++vni) vnis.insert(vni);  // More than fit in one chain.
    node.Join(vnis);
    REQUIRE(node.guard.Cover(300, {}));
    CHECK(Guarded() == 300);
    REQUIRE(Nftables::Open().value().Run("flush ruleset"));
    REQUIRE(node.guard.Cover(300, {}));
    CHECK(Guarded() == 0);  // It looks only when the mesh is new.
    REQUIRE(node.guard.Keep({}));
    CHECK(Guarded() == 300);
    node.Join({1, 301});
    REQUIRE(node.guard.Cover(301, {}));
    CHECK(Guarded() == 2);
    node.Join({});
    REQUIRE(node.guard.Keep({}));
    CHECK(Listed().empty());
  });
}

// A deleted table would also wake the job that restores filters.
TEST_CASE("HostGuard: nodes come and go without a deletion of the tables", "[host]") {
  InNewNamespace([] {
    using Catch::Matchers::Contains;
    const IpAddress first = IpAddress::Parse("10.99.0.2").value();
    const IpAddress second = IpAddress::Parse("10.99.0.3").value();
    Node node;
    node.Join({5});
    REQUIRE(node.guard.Keep({{first}}));
    CHECK_THAT(Listed(), Contains("10.99.0.2") && !Contains("10.99.0.3"));
    const FilterNotices notices = FilterNotices::Open().value();
    REQUIRE(node.guard.Keep({{first, second}}));
    CHECK_THAT(Listed(), Contains("10.99.0.2") && Contains("10.99.0.3"));
    REQUIRE(node.guard.Keep({{second}}));
    CHECK_THAT(Listed(), !Contains("10.99.0.2") && Contains("10.99.0.3"));
    CHECK_FALSE(notices.WasTableDeleted());

    REQUIRE(Nftables::Open().value().Run("flush ruleset"));
    REQUIRE(node.guard.Keep({{first}}));
    CHECK_THAT(Listed(), Contains("10.99.0.2") && !Contains("10.99.0.3"));
    CHECK(Guarded() == 1);
  });
}

// Some kernels drop a deleted bridge from the rules, which then look like those for no mesh.
TEST_CASE("HostGuard: a new process removes the tables of meshes that are gone", "[host]") {
  InNewNamespace([] {
    Node node;
    REQUIRE(Nftables::Open().value().Run(
        fmt::format("add table inet {0}; add table netdev {0}", HostTable(kCluster))));
    REQUIRE(node.guard.Keep({}));
    CHECK(Listed().empty());
  });
}
