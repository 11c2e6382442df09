// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/lineage_store.h"

#include "tests/host/test_networks.h"

namespace sf::store {
namespace {

/// It has a built instance that publishes port 80.
struct LineageTestStore : test::NetworkTestStore {
  LineageTestStore() {
    const InstanceId id = MakeIn({MakeNatNetwork()});
    REQUIRE(instances.Claim(id));
    REQUIRE(instances.Built(Get(id), {""}, Created(id)));
    REQUIRE(interfaces.Publish(Get(id).interfaces.at(0).uuid, {80, 80}, /*in_cluster=*/false));
    box = Get(id);
  }

  void TakeSnapshot() { REQUIRE(named_snapshots.Request(box, "first", {"vda"}, "a test")); }
  void DeleteSnapshot() {
    REQUIRE(named_snapshots.Delete(named_snapshots.List(box).value().at(0), box.uuid));
  }
  void ReapSnapshot() { REQUIRE(database.Execute("DELETE FROM named_snapshots")); }
  std::vector<PublishedPort> LastPorts() {
    REQUIRE(lineages.Lock(box));
    return PublishedPortsOf(lineages.FindEnded(box).value().last_interfaces);
  }

  Instance box;
};

TEST_CASE("LineageStore: a lineage lasts while an instance or a snapshot belongs to it", "[host]") {
  LineageTestStore store;
  store.TakeSnapshot();
  store.Delete(store.box.uuid);
  SECTION("an instance") { store.ReapSnapshot(); }
  SECTION("a snapshot") { REQUIRE(store.database.Execute("DELETE FROM instances")); }
  CHECK(store.lineages.Reap(10).value() == 0);

  store.ReapSnapshot();
  REQUIRE(store.database.Execute("DELETE FROM instances"));
  CHECK(store.lineages.Reap(10).value() == 1);
  CHECK(store.Count("SELECT COUNT(*) FROM lineages") == 0);
}

TEST_CASE("LineageStore: the last ports outlast the snapshots, unless 0.7.0 has changed those",
          "[host]") {
  LineageTestStore store;
  store.TakeSnapshot();
  store.Delete(store.box.uuid);
  std::vector<PublishedPort> expected = {{80, 80}};
  CHECK(store.LastPorts() == expected);

  SECTION("untouched") {}
  SECTION("0.7.0 has restored the instance, and may have closed the port") {
    REQUIRE(store.database.Execute(
        "UPDATE named_snapshots SET instance_record = JSON_REMOVE(instance_record, "
        "'$.has_last_ways_in')"));
    expected.clear();
  }
  store.DeleteSnapshot();
  REQUIRE(store.lineages.Reap(10));
  store.ReapSnapshot();
  CHECK(store.LastPorts() == expected);
}

}  // namespace
}  // namespace sf::store
