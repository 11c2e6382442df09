// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/wanted_networks.h"

#include <random>

#include "tests/catch.h"

namespace {

using namespace sf;
using reconcile::Describe;

IpAddress Ip(const char* text) { return IpAddress::Parse(text).value(); }

Network Row(const char* uuid, std::uint32_t vni) {
  Network network;
  network.uuid = NetworkId(uuid);
  network.vni = vni;
  network.netblock = Netblock::Parse("10.1.0.0/24").value();
  network.provide_dhcp = true;
  return network;
}

store::Guest Guest(const char* network, const char* name, const char* mac, const char* address) {
  return {NetworkId(network), name, mac, address, ""};
}

TEST_CASE("Wanted networks: the description has the data of the rows") {
  Network front = Row("front", 5);
  front.provide_dns = front.provide_nat = true;
  front.floating_gateway = "192.168.20.5";
  front.routed = {"192.168.20.7"};
  front.dns_records = {{"db.internal", Ip("10.1.0.99")}};
  store::Guest web = Guest("front", "web", "02:00:00:00:00:01", "10.1.0.10");
  web.floating = "192.168.20.6";
  web.open_ports = {{.port = 22}};
  web.published = {{443, 8443}};
  const auto [networks, faults] =
      Describe({front, Row("back", 6), Row("floating", 0)}, {web}, {Ip("192.0.2.1")}, 1450);
  CHECK(faults.empty());
  REQUIRE(networks.size() == 2);
  const net::WantedNetwork& back = networks[0];
  CHECK((back.uuid.value == "back" && back.vni == 6 && back.dhcp && back.mtu == 1450));
  CHECK((back.hosts.empty() && back.dns_servers.empty() && !back.floating_gateway));
  CHECK((back.domain.empty() && networks[1].domain == "sf.internal"));
  const net::WantedNetwork& wanted = networks[1];
  CHECK(wanted.hosts == std::vector<net::DhcpHost>{{"02:00:00:00:00:01", Ip("10.1.0.10"), "web"}});
  CHECK(wanted.floating ==
        std::vector<net::FloatingAddress>{{Ip("192.168.20.6"), Ip("10.1.0.10"), {{.port = 22}}}});
  CHECK(wanted.published == std::vector<net::PublishedPort>{{443, Ip("10.1.0.10"), 8443}});
  CHECK(wanted.records == std::vector<net::DnsRecord>{{"db.internal", Ip("10.1.0.99")}});
  CHECK(wanted.dns_servers == std::vector{Ip("192.0.2.1")});
  CHECK(wanted.floating_gateway == Ip("192.168.20.5"));
  CHECK(wanted.routed == std::vector{Ip("192.168.20.7")});
}

TEST_CASE("Wanted networks: the ready members of a group share its name and its ports") {
  Network front = Row("front", 5);
  front.provide_dns = front.provide_nat = true;
  front.floating_gateway = "192.168.20.5";
  std::vector<store::Guest> guests = {Guest("front", "web-1", "02:00:00:00:00:01", "10.1.0.11"),
                                      Guest("front", "web-2", "02:00:00:00:00:02", "10.1.0.12"),
                                      Guest("front", "web-3", "02:00:00:00:00:03", "10.1.0.13")};
  for (store::Guest& guest : guests) {
    guest.group = "Web";
    guest.shared = {{80, 8080}};
  }
  guests[1].ready = false;
  const net::WantedNetwork wanted = Describe({front}, guests, {}, 1450).networks.at(0);
  CHECK(wanted.records ==
        std::vector<net::DnsRecord>{{"web", Ip("10.1.0.11")}, {"web", Ip("10.1.0.13")}});
  REQUIRE(wanted.published.size() == 3);
  CHECK(wanted.published[1] == net::PublishedPort{80, Ip("10.1.0.12"), 8080, /*leaving=*/true});
  front.dns_records = {{"web", Ip("10.1.0.99")}};
  CHECK(Describe({front}, guests, {}, 1450).networks.at(0).records ==
        std::vector<net::DnsRecord>{{"web", Ip("10.1.0.99")}});
}

TEST_CASE("Wanted networks: a row with an error does not affect the others") {
  Network broken = Row("broken", 6);
  broken.provide_nat = true;
  broken.floating_gateway = "nowhere";
  const auto [networks, faults] =
      Describe({Row("front", 5), broken},
               {Guest("front", "-web", "02:00:00:00:00:01", "10.1.0.10"),
                Guest("front", "odd", "02:00:00:00:00:02", "not an address"),
                Guest("front", "twice", "02:00:00:00:00:03", "10.1.0.10"),
                Guest("front", "good", "02:00:00:00:00:04", "10.1.0.13"),
                Guest("gone", "lost", "02:00:00:00:00:05", "10.1.0.14")},
               {}, 1450);
  CHECK(faults.size() == 4);
  REQUIRE(networks.size() == 1);
  CHECK(networks[0].hosts ==
        std::vector<net::DhcpHost>{{"02:00:00:00:00:01", Ip("10.1.0.10"), ""},
                                   {"02:00:00:00:00:04", Ip("10.1.0.13"), "good"}});
}

TEST_CASE("AvoidDeadNodes: a member on a dead node is left out, unless it is the last one") {
  ClusterView view;
  view.members.resize(2);
  view.members[0].name = NodeId("dead");
  view.members[0].state = gossip::MemberState::kDead;
  view.members[1].name = NodeId("well");
  const auto member = [](const char* group, const char* node) {
    store::Guest guest;
    guest.group = group;
    guest.node = NodeId(node);
    return guest;
  };
  const auto guests = reconcile::AvoidDeadNodes(
      {member("web", "dead"), member("web", "well"), member("alone", "dead")}, view);
  CHECK_FALSE(guests[0].ready);
  CHECK(guests[1].ready);
  CHECK(guests[2].ready);
}

TEST_CASE("Wanted networks: describing only the changed ones gives the same as describing all") {
  using Changed = std::optional<std::set<NetworkId>>;
  const auto describe = [](const store::Picture& rows, const Changed& among) {
    auto networks = store::Records(rows.List(store::NetworkFilter{}));
    std::erase_if(networks,
                  [&](const Network& one) { return among && !among->contains(one.uuid); });
    return Describe(networks, rows.Guests(among), {}, 1450);
  };
  std::minstd_rand random(1);
  store::Picture rows;
  reconcile::WantedNetworks kept;
  for (int step = 0; step < 300; ++step) {
    const store::Picture before = rows;
    const Network network = Row(std::to_string(random() % 6).c_str(), 5);
    const auto number = 10 + random() % 10;
    Instance instance;
    instance.uuid = InstanceId(std::to_string(number));
    Interface& nic = instance.interfaces.emplace_back();
    nic.network = network.uuid;
    nic.mac = fmt::format("02:00:00:00:00:{}", number);
    nic.ipv4 = fmt::format("10.1.0.{}", number);
    const GroupId group(network.uuid.value);
    instance.member.group = group;
    switch (random() % 7) {
      case 5:
        std::erase_if(rows.groups, [&](const Group& one) { return one.uuid == group; });
        break;
      case 6: {
        std::erase_if(rows.groups, [&](const Group& one) { return one.uuid == group; });
        Group& renamed = rows.groups.emplace_back();
        renamed.uuid = group;
        renamed.name = fmt::format("web{}", step);
        renamed.version = step;
        break;
      }
      case 0:
        rows.networks[network.uuid] = std::make_shared<const store::Kept<Network>>(network);
        break;
      case 1: rows.networks.erase(network.uuid); break;
      case 2: rows.instances.erase(instance.uuid); break;
      default:
        rows.instances[instance.uuid] = std::make_shared<const store::Kept<Instance>>(instance);
    }
    const auto changed = reconcile::ChangedNetworks(before, rows).value();
    REQUIRE(changed.size() <= 2);
    reconcile::ReplaceNetworks(kept, changed, describe(rows, changed));
    REQUIRE(kept.networks == describe(rows, std::nullopt).networks);
  }
}

}  // namespace
