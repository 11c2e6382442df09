// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/lineage_store.h"

#include "node/store/instances/snapshot_schedules.h"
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

TEST_CASE("LineageStore: the last ports outlast the snapshots", "[host]") {
  LineageTestStore store;
  store.TakeSnapshot();
  store.Delete(store.box.uuid);
  store.DeleteSnapshot();
  REQUIRE(store.lineages.Reap(10));
  store.ReapSnapshot();
  CHECK(store.LastPorts() == std::vector<PublishedPort>{{80, 80}});
}

TEST_CASE("LineageStore: what 0.7.0 has stored in snapshots overrules the row", "[host][ci]") {
  LineageTestStore store;
  store.TakeSnapshot();
  REQUIRE(store.interfaces.Publish(store.box.interfaces.at(0).uuid, {22, 22}, false));
  store.Delete(store.box.uuid);
  const auto run = [&store](const std::string& sql) { REQUIRE(store.database.Execute(sql)); };
  const auto mark = [&run](std::string_view value) {
    run(
        fmt::format("UPDATE named_snapshots SET instance_record ="
                    " JSON_SET(instance_record, '$.has_last_ways_in', {})",
                    value));
  };
  run("UPDATE lineages SET has_copies = TRUE");
  std::vector<PublishedPort> expected;

  SECTION("0.8.0 has deleted the instance") {
    mark("'lineage'");
    expected = {{22, 22}, {80, 80}};
  }
  SECTION("0.7.0 has restored it since, closed a port, and deleted it") {
    mark("TRUE");
    if (GENERATE(true, false)) run("DELETE FROM lineages");
    expected = {{80, 80}};
  }
  SECTION("an earlier release has recorded no ports") {}
  SECTION("the snapshot is gone") { store.ReapSnapshot(); }
  SECTION("the snapshot is damaged") { run("UPDATE named_snapshots SET instance_record = '{'"); }
  store.RepeatStepsFrom(73);
  CHECK_THAT(store.LastPorts(), Catch::UnorderedEquals(expected));
  CHECK(store.Count("SELECT COUNT(*) FROM lineages WHERE has_copies") == 0);
}

TEST_CASE("LineageStore: an instance keeps the schedule that 0.7.0 has stored", "[host][ci]") {
  LineageTestStore store;
  const SnapshotSchedule schedule{.name = "daily", .every_s = 86400, .keep = 5};
  REQUIRE(store.database.Execute("UPDATE instances SET snapshot_schedule = ?, lineage = ''",
                                 ScheduleText(schedule)));
  REQUIRE(store.database.Execute(
      GENERATE("DELETE FROM lineages", "UPDATE lineages SET has_copies = TRUE")));
  store.RepeatStepsFrom(73);
  CHECK(ScheduleText(store.Get(store.box.uuid).snapshots) == ScheduleText(schedule));
  CHECK(store.instances.List({.lineage = store.box.uuid}).value().size() == 1);
}

}  // namespace
}  // namespace sf::store
