// SPDX-License-Identifier: Apache-2.0
#include "node/store/networks/network_store.h"

#include <algorithm>
#include <set>

#include "tests/catch.h"
#include "tests/host/test_networks.h"

namespace {

using namespace sf;
using namespace sf::test;
using Catch::Matchers::Contains;

TEST_CASE("NetworkStore: a network is stored with all that was requested", "[host]") {
  NetworkTestStore store;
  Network wanted = store.WantedNetwork("10.0.0.0/24");
  wanted.name = "front \"<x>\" \U0001F600";
  wanted.provide_dns = true;
  wanted.provide_nat = true;
  const auto made = store.networks.Create(wanted);
  REQUIRE(made);
  const Network read = store.networks.Find(wanted.uuid).value();
  CHECK(read.name == wanted.name);
  CHECK(read.name_space == store.web);
  CHECK(read.netblock == wanted.netblock);
  CHECK(read.provide_dhcp);
  CHECK(read.provide_nat);
  CHECK(read.provide_dns);
  CHECK(read.state == NetworkState::kCreated);
  CHECK(read.vni == made->vni);
  CHECK(read.version == made->version);
  CHECK(read.floating_gateway == "192.168.20.2");
  CHECK(store.events.List({.object_type = "network", .object = wanted.uuid.value, .limit = 9})
            ->size() == 1);
}

TEST_CASE("NetworkStore: DNS records can be set, replaced and deleted, and end with their network",
          "[host]") {
  NetworkTestStore store;
  Network wanted = store.WantedNetwork();
  wanted.provide_dns = true;
  const NetworkId id = store.networks.Create(wanted)->uuid;
  const DnsRecord db{"db.internal", IpAddress::Parse("10.0.0.9").value()};
  const DnsRecord moved{db.name, IpAddress::Parse("192.0.2.9").value()};
  const DnsRecord cache{"cache", db.address};
  const auto records = [&] { return store.networks.Find(id)->dns_records; };
  const auto version = store.networks.Find(id)->version;
  for (const DnsRecord& record : {db, cache, moved})
    REQUIRE(store.networks.SetDnsRecord(id, record));
  CHECK(records() == std::vector{cache, moved});
  CHECK(store.networks.Find(id)->version == version + 3);
  CHECK(store.events.List({.object_type = "network", .object = id.value, .limit = 9})
            ->front()
            .message == "DNS record db.internal set to 192.0.2.9");
  REQUIRE(store.networks.DeleteDnsRecord(id, "cache"));
  REQUIRE(store.networks.DeleteDnsRecord(id, "cache"));
  CHECK(records() == std::vector{moved});
  // Each network has its own, also when all are listed.
  wanted.uuid = NetworkId(MakeUuid());
  REQUIRE(store.networks.Create(wanted));
  const auto all = store.networks.List({}).value();
  for (const Network& network : all) {
    CHECK(network.dns_records.size() == (network.uuid == id ? 1 : 0));
  }
  REQUIRE(store.networks.Delete(id, /*wait=*/false));
  CHECK(store.Count("SELECT COUNT(*) FROM dns_records") == 0);
  CHECK(store.networks.SetDnsRecord(id, db).error().code == Code::kNotFound);
}

TEST_CASE("NetworkStore: only a network with DNS has DNS records, a thousand at most", "[host]") {
  NetworkTestStore store;
  const DnsRecord db{"db", IpAddress::Parse("10.0.0.9").value()};
  const NetworkId without = store.MakeNetwork();
  CHECK(store.networks.SetDnsRecord(without, db).error().code == Code::kNotReady);
  CHECK(store.networks.DeleteDnsRecord(without, "db").error().code == Code::kNotReady);
  Network wanted = store.WantedNetwork();
  wanted.provide_dns = true;
  const NetworkId id = store.networks.Create(wanted)->uuid;
  std::string values;
  for (int i = 0; i < 1000; ++i) {
    values += fmt::format("{}('{}', 'n{}', '10.0.0.9')", i == 0 ? "" : ",", id, i);
  }
  REQUIRE(store.database.Execute("INSERT INTO dns_records VALUES " + values));
  CHECK(store.networks.SetDnsRecord(id, db).error().code == Code::kNoCapacity);
  CHECK(store.networks.SetDnsRecord(id, {"n7", db.address}));
}

TEST_CASE("NetworkStore: a VNI that is in use is drawn again", "[host]") {
  NetworkTestStore store;
  // Each draw except the last returns the VNI of the first network.
  int draws = 0;
  store::NetworkStore drawn(store.database, store.events,
                            [&draws] { return ++draws < 5 ? 7U : 8U; });
  CHECK(drawn.Create(store.WantedNetwork())->vni == 7);
  CHECK(drawn.Create(store.WantedNetwork())->vni == 8);
  CHECK(draws == 5);
}

TEST_CASE("NetworkStore: networks that draw the same VNI at once get different ones", "[host]") {
  NetworkTestStore store;
  std::atomic<std::uint32_t> draws = 0;
  store::NetworkStore drawn(store.database, store.events, [&draws] { return 1 + draws++ / 2; });
  const auto made = Race(8, [&](int) { return drawn.Create(store.WantedNetwork()); });
  std::set<std::uint32_t> vnis;
  for (const auto& network : made) {
    INFO((network ? "" : network.error().message));
    REQUIRE(network);
    vnis.insert(network->vni);
  }
  CHECK(vnis.size() == 8);
}

TEST_CASE("NetworkStore: random VNIs are of 24 bits and not 0", "[host]") {
  for (int i = 0; i < 1000; ++i) {
    const std::uint32_t vni = store::NetworkStore::RandomVni();
    CHECK((vni > 0 && vni < 1U << 24));
  }
}

TEST_CASE(
    "NetworkStore: floating gateways are unique, and free again when their network is deleted",
    "[host]") {
  NetworkTestStore store("192.168.20.0/29");
  const auto create = [&] {
    Network wanted = store.WantedNetwork();
    wanted.provide_nat = true;
    return store.networks.Create(wanted);
  };
  const auto made = Race(8, [&](int) { return create(); });
  CHECK(Succeeded(made) == 5);
  std::set<std::string> gateways;
  for (const auto& network : made) {
    if (network) {
      gateways.insert(network->floating_gateway);
    } else {
      CHECK(network.error().code == Code::kNoCapacity);
      CHECK_THAT(network.error().message, Contains("all floating addresses are in use"));
    }
  }
  CHECK(gateways.size() == 5);
  CHECK(store.Count("SELECT COUNT(*) FROM networks WHERE vni <> 0") == 5);
  const auto freed = std::find_if(made.begin(), made.end(), [](const auto& n) { return n; });
  REQUIRE(store.networks.Delete((*freed)->uuid, true));
  CHECK(create()->floating_gateway == (*freed)->floating_gateway);
}

TEST_CASE("NetworkStore: a network inside the floating one is refused", "[host]") {
  NetworkTestStore store;
  for (const char* netblock : {"192.168.20.0/24", "192.168.20.128/25"}) {
    const auto made = store.networks.Create(store.WantedNetwork(netblock));
    REQUIRE_FALSE(made);
    CHECK(made.error().code == Code::kInvalid);
    CHECK_THAT(made.error().message, Contains(netblock) && Contains("floating network"));
  }
  CHECK(store.networks.Create(store.WantedNetwork("192.168.21.0/24")));
}

TEST_CASE("NetworkStore: no instance gets an address that its gateway uses outside", "[host]") {
  NetworkTestStore store("10.0.0.0/29");
  Network wanted = store.WantedNetwork("10.0.0.0/24");  // It contains the floating network.
  wanted.provide_nat = true;
  const Network made = store.networks.Create(wanted).value();
  REQUIRE(made.floating_gateway == "10.0.0.2");
  const auto address = [&] { return store.Get(store.MakeIn({made.uuid})).interfaces.at(0).ipv4; };
  CHECK(address() == "10.0.0.3");
  CHECK(store.networks.Route(made.uuid).value() == "10.0.0.4");
  CHECK(address() == "10.0.0.5");
  for (const char* used : {"10.0.0.0", "10.0.0.1", "10.0.0.2", "10.0.0.4", "10.0.0.255"}) {
    const auto refused = store.Create({NetworkTestStore::In(made.uuid, used)});
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == Code::kInvalid);
    CHECK_THAT(refused.error().message,
               Contains(used) && (Contains("reserved") || Contains("router")));
  }
}

TEST_CASE("NetworkStore: a node's own address is never used as a floating one", "[host]") {
  NetworkTestStore store;
  REQUIRE(store.database.Execute("UPDATE nodes SET ip = '192.168.20.2' WHERE name = 'n1'"));
  CHECK(store.networks.Route(store.MakeNatNetwork()).value() == "192.168.20.3");
}

TEST_CASE("NetworkStore: an address is routed to one network, and free again when that is deleted",
          "[host]") {
  NetworkTestStore store("192.168.20.0/29");
  const NetworkId front = store.MakeNatNetwork(), back = store.MakeNatNetwork();
  const auto routed = [&](const NetworkId& id) { return store.networks.Find(id)->routed; };
  const auto unroute = [&](const NetworkId& id, const char* address) {
    return store.networks.Unroute(id, IpAddress::Parse(address).value());
  };
  CHECK(store.networks.Route(front).value() == "192.168.20.2");
  CHECK(store.networks.Route(front).value() == "192.168.20.3");
  CHECK(store.networks.Route(front).value() == "192.168.20.4");
  CHECK(store.networks.Route(back).value() == "192.168.20.5");
  CHECK(unroute(front, "192.168.20.5").error().code == Code::kForbidden);
  REQUIRE(unroute(front, "192.168.20.3"));
  CHECK(unroute(front, "192.168.20.3").error().code == Code::kNotFound);
  CHECK(routed(front) == std::vector<std::string>{"192.168.20.2", "192.168.20.4"});
  CHECK(routed(back) == std::vector<std::string>{"192.168.20.5"});

  // The floating gateway also belongs to the network, but is not routed.
  Network with_gateway = store.WantedNetwork();
  with_gateway.provide_nat = true;
  const Network nat = store.networks.Create(with_gateway).value();
  CHECK(nat.floating_gateway == "192.168.20.3");
  CHECK(unroute(nat.uuid, "192.168.20.3").error().code == Code::kNotFound);

  REQUIRE(store.networks.Route(front));
  CHECK(store.networks.Route(front).error().code == Code::kNoCapacity);
  CHECK(store.networks.Route(store.MakeNetwork()).error().code == Code::kInvalid);
  CHECK(store.networks.Route(kFloatingNetwork).error().code == Code::kInvalid);
  REQUIRE(store.networks.Delete(front, true));
  CHECK(store.networks.Route(front).error().code == Code::kNotFound);
  REQUIRE(store.networks.Delete(back, true));
  REQUIRE(store.networks.Delete(nat.uuid, true));
  CHECK(store.Count("SELECT COUNT(*) FROM addresses") == 0);
}

TEST_CASE("NetworkStore: a network without interfaces is deleted at once", "[host]") {
  NetworkTestStore store;
  const NetworkId id = store.MakeNetwork();
  REQUIRE(store.networks.Delete(id, false));
  CHECK(store.networks.Find(id)->state == NetworkState::kDeleted);
  CHECK(store.networks.Delete(id, true).error().code == Code::kNotFound);
  CHECK(store.networks.Delete(NetworkId("none"), true).error().code == Code::kNotFound);
  CHECK(store.networks.Delete(kFloatingNetwork, true).error().code == Code::kForbidden);
}

TEST_CASE("NetworkStore: the deletion of a network waits for its last interface", "[host]") {
  NetworkTestStore store;
  const NetworkId id = store.MakeNetwork();
  const InstanceId first = store.MakeIn({id}), second = store.MakeIn({id, id});
  CHECK(store.networks.Delete(id, false).error().code == Code::kConflict);
  CHECK(store.networks.Find(id)->state == NetworkState::kCreated);
  REQUIRE(store.networks.Delete(id, true));
  REQUIRE(store.networks.Delete(id, true));  // Repeating it is fine.
  CHECK(store.networks.Find(id)->state == NetworkState::kDeleteWait);
  CHECK(store.CreateIn({id}).error().code == Code::kConflict);
  CHECK(store.instances.List({.network = id})->size() == 2);
  CHECK(store.instances.List({.network = NetworkId(MakeUuid())})->empty());

  store.Delete(first);
  CHECK(store.networks.Find(id)->state == NetworkState::kDeleteWait);
  store.Delete(second);
  CHECK(store.networks.Find(id)->state == NetworkState::kDeleted);
  CHECK(store.CreateIn({id}).error().code == Code::kNotFound);
  store.CheckNothingLeft();
}

TEST_CASE("NetworkStore: a waiting deletion can be cancelled", "[host]") {
  NetworkTestStore store;
  const NetworkId id = store.MakeNetwork();
  const InstanceId user = store.MakeIn({id});
  REQUIRE(store.networks.Undelete(id));
  CHECK(store.networks.Find(id)->version == 1);
  REQUIRE(store.networks.Delete(id, true));
  REQUIRE(store.networks.Undelete(id));
  CHECK(store.networks.Find(id)->state == NetworkState::kCreated);
  store.Delete(user);
  CHECK(store.networks.Find(id)->state == NetworkState::kCreated);
  REQUIRE(store.networks.Delete(id, true));
  CHECK(store.networks.Undelete(id).error().code == Code::kNotFound);
}

TEST_CASE("NetworkStore: a network is deleted once if its last interfaces end at the same time",
          "[host]") {
  NetworkTestStore store;
  const NetworkId id = store.MakeNetwork();
  std::vector<InstanceId> instances;
  for (int i = 0; i < 8; ++i) instances.push_back(store.MakeIn({id}));
  REQUIRE(store.networks.Delete(id, true));
  for (const InstanceId& instance : instances) REQUIRE(store.instances.RequestDelete(instance));
  const auto deleted = Race(
      8, [&](int i) { return store.instances.Deleted(instances[static_cast<std::size_t>(i)]); });
  CHECK(Succeeded(deleted) == 8);
  CHECK(store.networks.Find(id)->state == NetworkState::kDeleted);
  CHECK(store.Count("SELECT COUNT(*) FROM events WHERE message = 'network deleted'") == 1);
  store.CheckNothingLeft();
}

TEST_CASE(
    "NetworkStore: instances created during the deletion of their network are in it or refused",
    "[host]") {
  NetworkTestStore store;
  const NetworkId id = store.MakeNetwork();
  const auto done = Race(9, [&](int i) -> Result<void> {
    if (i == 4) return store.networks.Delete(id, true);
    const auto made = store.CreateIn({id});
    if (!made) return std::unexpected(made.error());
    return {};
  });
  REQUIRE(done[4]);
  const auto live = store.Count("SELECT COUNT(*) FROM interfaces WHERE live = 1");
  CHECK(live == Succeeded(done) - 1);
  CHECK(store.networks.Find(id)->state ==
        (live == 0 ? NetworkState::kDeleted : NetworkState::kDeleteWait));
  for (const auto& each : done) {
    if (!each)
      CHECK((each.error().code == Code::kConflict || each.error().code == Code::kNotFound));
  }
}

TEST_CASE("NetworkStore: there is one floating network, which can change until an address is taken",
          "[host]") {
  NetworkTestStore store;
  const auto ensure = [&](const char* block) {
    const auto done = store.networks.EnsureFloating(Netblock::Parse(block).value());
    std::string now = ToString(store.networks.Find(kFloatingNetwork)->netblock);
    CHECK(done.has_value() == (now == block));
    return now;
  };
  CHECK(ensure("192.168.20.0/24") == "192.168.20.0/24");
  CHECK(ensure("10.9.0.0/16") == "10.9.0.0/16");
  const NetworkId id = store.MakeNatNetwork();
  const InstanceId instance = store.MakeIn({id});
  REQUIRE(store.interfaces.Float(store.Get(instance).interfaces.at(0).uuid));
  CHECK(ensure("192.168.20.0/24") == "10.9.0.0/16");
  CHECK(ensure("10.8.0.0/15") == "10.8.0.0/15");
  REQUIRE(store.database.Execute("UPDATE nodes SET addresses4 = '10.11.0.1'"));
  CHECK(ensure("10.8.0.0/14") == "10.8.0.0/15");
  store.Delete(instance);
  CHECK(ensure("10.9.0.0/16") == "10.9.0.0/16");
  CHECK(ensure("192.168.20.0/24") == "192.168.20.0/24");
  CHECK(store.Count("SELECT COUNT(*) FROM networks WHERE name = 'floating'") == 1);
}

TEST_CASE("NetworkStore: listings match their filter", "[host]") {
  NetworkTestStore store;
  const NetworkId kept = store.MakeNetwork(), deleted = store.MakeNetwork();
  REQUIRE(store.networks.Delete(deleted, true));
  const auto ids = [&](const store::NetworkFilter& filter) {
    std::vector<NetworkId> found;
    const auto listed = store.networks.List(filter);
    for (const Network& network : listed.value()) found.push_back(network.uuid);
    return found;
  };
  CHECK(ids({}) == std::vector{kFloatingNetwork, kept});
  CHECK(ids({.name_space = store.web}) == std::vector{kept});
  CHECK(ids({.name_space = store.web, .with_deleted = true}) == std::vector{kept, deleted});
  CHECK(ids({.name = "front"}) == std::vector{kept});
  CHECK(ids({.name = "FRONT"}).empty());
  CHECK(ids({.uuid = deleted}) == std::vector{deleted});
}

TEST_CASE("NetworkStore: old deleted networks are removed", "[host]") {
  NetworkTestStore store;
  const NetworkId old = store.MakeNetwork(), living = store.MakeNetwork();
  REQUIRE(store.networks.Delete(old, true));
  store.Age("networks", "updated_at", 100);
  const NetworkId young = store.MakeNetwork();
  REQUIRE(store.networks.Delete(young, true));
  CHECK(store.networks.Reap(50, 10).value() == 1);
  CHECK(store.networks.Find(old).error().code == Code::kNotFound);
  CHECK(store.networks.Find(young));
  CHECK(store.networks.Find(living));
  CHECK(!store.events.List({.name = old.value})->empty());
}

TEST_CASE(
    "NetworkStore: a namespace with networks cannot be deleted, and a deleted one gets no new "
    "networks",
    "[host]") {
  NetworkTestStore store;
  const NetworkId id = store.MakeNetwork();
  CHECK(store.namespaces.Delete(store.web).error().code == Code::kConflict);
  REQUIRE(store.networks.Delete(id, true));
  REQUIRE(store.namespaces.Delete(store.web));
  CHECK(store.networks.Create(store.WantedNetwork()).error().code == Code::kNotFound);
}

}  // namespace
