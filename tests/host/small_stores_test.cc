// SPDX-License-Identifier: Apache-2.0
// The stores that need only a few tests.
#include <unistd.h>

#include "node/store/metadata.h"
#include "node/store/nodes/node_store.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace {

using namespace sf;
using namespace sf::test;

TEST_CASE("EventStore: List() returns the newest events first, of one type, up to a limit",
          "[host]") {
  TestStore store;
  const auto add = [&](Action action, const char* message, std::optional<double> duration) {
    REQUIRE(store.events.Add(
        {action, InstanceId("one"), {{"reason", message}, {"a", "\"'\n\U0001F600"}}, duration}));
  };
  add(Action::kInstanceBlocked, "first", 0.125);
  add(Action::kVersionDisplaced, "second", std::nullopt);
  add(Action::kInstanceBlocked, "third", std::nullopt);
  REQUIRE(store.events.Add({Action::kInstanceCreated, InstanceId("two")}));
  REQUIRE(store.events.Add({Action::kNodeStarted, NodeId("one")}));

  const auto all =
      store.events.List({.object_type = "instance", .object = "one", .limit = 99}).value();
  REQUIRE(all.size() == 3);
  CHECK(all[0].message == "third");
  CHECK(all[1].type == "prune");
  CHECK(all[2].message == "first");
  CHECK(all[2].duration_s == 0.125);
  CHECK_FALSE(all[1].duration_s);
  CHECK(all[0].extra == nlohmann::json{{"reason", "third"}, {"a", "\"'\n\U0001F600"}});
  CHECK(all[0].node == "n1");
  CHECK(std::abs(all[0].timestamp - static_cast<double>(time(nullptr))) < 60);
  CHECK(
      store.events.List({.object_type = "instance", .object = "one", .type = "audit", .limit = 99})
          ->size() == 2);
  CHECK(
      store.events.List({.object_type = "instance", .object = "one", .type = "audit", .limit = 1})
          ->at(0)
          .message == "third");
}

TEST_CASE("JoinTokenStore: a token is valid once, and for an hour", "[host]") {
  TestStore store;
  const auto refusal = [&](const char* secret) {
    const auto used = store.join_tokens.Use(secret, NodeId("n9"));
    return used ? "none" : used.error().message;
  };
  REQUIRE(store.join_tokens.Add("one"));
  REQUIRE(store.join_tokens.Add("late"));
  CHECK_THAT(refusal("other"), Catch::Matchers::Contains("the token was not issued"));
  const auto uses =
      Race(8, [&](int i) { return store.join_tokens.Use("one", NodeId(fmt::format("n{}", i))); });
  CHECK(Succeeded(uses) == 1);
  CHECK_THAT(refusal("one"), Catch::Matchers::Contains("was already used by node n"));
  store.Age("join_tokens", "expires_at", 3600);
  CHECK_THAT(refusal("late"), Catch::Matchers::Contains("has expired"));
  CHECK(store.Count("SELECT COUNT(*) FROM join_tokens WHERE digest IN ('one', 'late')") == 0);
}

TEST_CASE("EventStore: old events are removed, the oldest first", "[host]") {
  TestStore store;
  REQUIRE(store.database.Execute("DELETE FROM events"));  // the node's own, of its start
  const auto add = [&](const char* message) {
    REQUIRE(store.events.Add({Action::kNodeLost, NodeId("n"), {{"reason", message}}}));
  };
  add("oldest");
  store.Age("events", "timestamp", 100);
  add("old");
  store.Age("events", "timestamp", 100);
  add("new");
  CHECK(store.events.Prune(50, 1).value() == 1);
  CHECK(store.events.List({.object_type = "node", .object = "n", .limit = 9})->back().message ==
        "old");
  CHECK(store.events.Prune(50, 9).value() == 1);
  CHECK(store.events.List({.object_type = "node", .object = "n", .limit = 9})->size() == 1);
}

TEST_CASE("NodeStore: what instances use is summed up per node", "[host]") {
  TestStore store({8, 4096, 100});
  REQUIRE(store.nodes.Register(
      {NodeId("n2"), "10.0.0.2", "n2", "z", "1", "created", 0, {4, 2048, 50}, {}}));
  store.MakeBuilt();
  const InstanceId failed = store.Make(), deleting = store.Make(), deleted = store.Make();
  REQUIRE(store.instances.Fail(failed, "broken"));
  REQUIRE(store.instances.RequestDelete(deleting));
  REQUIRE(store.instances.RequestDelete(deleted));
  REQUIRE(store.instances.Deleted(deleted));
  const auto nodes = store.nodes.List().value();
  REQUIRE(nodes.size() == 2);
  CHECK(nodes[0].used.cpus == 2);
  CHECK(nodes[0].used.memory_mb == 128);
  CHECK(nodes[0].used.disk_gb == 4);
  CHECK(nodes[1].name == NodeId("n2"));
  CHECK(nodes[1].used.cpus == 0);
  const auto bare = store.nodes.ListWithoutUse().value();
  REQUIRE(bare.size() == 2);
  CHECK(bare[0].used.cpus == 0);
  CHECK(bare[0].limit.cpus == 8);
  CHECK(store.nodes.Find(store.n1)->used.cpus == 2);
  CHECK(store.nodes.Find(NodeId("n3")).error().code == Code::kNotFound);
  CHECK(store.nodes.Find(NodeId("")).error().code == Code::kNotFound);
}

TEST_CASE("NodeStore: a heartbeat updates its time and the node's capacity", "[host]") {
  TestStore store;
  store.Age("nodes", "heartbeat", 100);
  const double before = store.nodes.Find(store.n1)->last_seen;
  NodeRecord changed = store.nodes.Find(store.n1).value();
  changed.limit = {1, 2, 3};
  changed.key_ring = "ring";
  REQUIRE(store.nodes.Heartbeat(changed));
  const NodeRecord node = store.nodes.Find(store.n1).value();
  CHECK(node.last_seen > before + 99);
  CHECK(node.limit.disk_gb == 3);
  CHECK(node.key_ring == "ring");
  CHECK(node.silent_for < 10);
  REQUIRE(store.nodes.SetState(store.n1, "stopped"));
  CHECK(store.nodes.Find(store.n1)->state == "stopped");
  REQUIRE(store.nodes.Register(node));
  CHECK(store.nodes.Find(store.n1)->state == "created");
  REQUIRE(store.nodes.SetState(store.n1, "deleted"));
  CHECK(store.nodes.List()->empty());
}

TEST_CASE("NodeStore: only the holder of the role can put lost instances in error", "[host]") {
  TestStore store;
  const InstanceId running = store.MakeBuilt(), waiting = store.Make(), broken = store.Make();
  REQUIRE(store.instances.Fail(broken, "broken"));
  REQUIRE(store.role.Claim(NodeId("n2"), 0));
  const auto declare = [&](double silence, const char* holder, std::uint64_t term) {
    return store.nodes.DeclareLost(store.n1, silence, NodeId(holder), term);
  };
  CHECK(declare(30, "n2", 1).error().code == Code::kConflict);  // it has sent a heartbeat
  store.Age("nodes", "heartbeat", 100);
  CHECK(declare(30, "n2", 0).error().code == Code::kConflict);
  CHECK(declare(30, "n3", 1).error().code == Code::kConflict);
  CHECK(store.State(running) == InstanceState::kCreated);
  CHECK(declare(30, "n2", 1).value() == 2);
  CHECK(declare(30, "n2", 1).value() == 0);
  CHECK(store.Get(running).lost_from == InstanceState::kCreated);
  CHECK(store.Get(running).error_message.starts_with("node n1 lost: it has been silent for 100 s"));
  // Their capacity stays reserved.
  CHECK(store.nodes.Find(store.n1)->used.cpus == 2);

  REQUIRE(store.nodes.TakeBack(running));
  REQUIRE(store.nodes.TakeBack(waiting));
  CHECK(store.nodes.TakeBack(running).error().code == Code::kConflict);
  CHECK(store.nodes.TakeBack(broken).error().code == Code::kConflict);
  CHECK(store.State(running) == InstanceState::kCreated);
  CHECK(store.State(waiting) == InstanceState::kInitial);
  CHECK(store.Get(running).error_message.empty());
  CHECK(store.Get(broken).error_message == "broken");

  REQUIRE(store.nodes.RecordStop(store.n1, 200));
  CHECK(store.nodes.Find(store.n1)->state == "created");
  REQUIRE(store.nodes.RecordStop(store.n1, 30));
  CHECK(store.nodes.Find(store.n1)->state == "stopped");
  CHECK(declare(30, "n2", 1).error().code == Code::kConflict);
}

TEST_CASE("NodeStore: deleting a node deletes its instances and frees their resources", "[host]") {
  TestStore store;
  const InstanceId running = store.MakeBuilt(), waiting = store.Make(), failed = store.Make();
  REQUIRE(store.instances.Fail(failed, "broken"));
  REQUIRE(store.instances.RequestDelete(waiting));
  REQUIRE(store.snapshots.Request(store.Get(running), {"vda"}));
  REQUIRE(UpdateMetadata(store, sf::store::kNodeMetadata, store.n1.value, "rack", 1));
  CHECK(store.nodes.Delete(store.n1).error().code == Code::kConflict);
  CHECK(store.State(running) == InstanceState::kCreated);
  const NodeRecord node = store.nodes.Find(store.n1).value();
  store.Age("nodes", "heartbeat", 31);
  REQUIRE(store.cluster.AddDatabaseHost(node.ip));
  REQUIRE(store.nodes.Delete(store.n1));
  CHECK(store.cluster.DatabaseHosts().value().empty());
  for (const InstanceId& id : {running, waiting, failed}) {
    CHECK(store.State(id) == InstanceState::kDeleted);
    CHECK(store.events.List({.object_type = "instance", .object = id.value, .limit = 1})
              ->at(0)
              .message == "instance deleted with node n1");
  }
  REQUIRE(store.snapshots.Reap(3600));
  CHECK(store.snapshots.UnderWayOf(running)->empty());
  CHECK(store.Count("SELECT COUNT(*) FROM ports") == 0);
  CHECK(store.nodes.Find(store.n1).error().code == Code::kNotFound);
  CHECK(store.nodes.Delete(store.n1).error().code == Code::kNotFound);
  NodeRecord gone;
  gone.name = store.n1;
  CHECK(store.nodes.Heartbeat(gone).error().code == Code::kNotFound);
  REQUIRE(store.nodes.Register(node));
  CHECK(store.nodes.Find(store.n1)->metadata.empty());
  // A node that has stopped can be deleted at once.
  REQUIRE(store.nodes.SetState(store.n1, "stopped"));
  CHECK(store.nodes.Delete(store.n1));
}

TEST_CASE("WorkStore: lists builds, deletions, fetches and roles until they end", "[host]") {
  TestStore store;
  const auto operations = [&] {
    std::vector<std::string> lines;
    const auto listed = store.work.List().value();
    for (const store::Work& work : listed) {
      CHECK(work.node == store.n1);
      CHECK(work.pid == ::getpid());
      CHECK(work.since > 1'600'000'000);
      lines.push_back(work.object.substr(0, work.object.find('/')) + " " + work.operation);
    }
    return lines;
  };
  using Lines = std::vector<std::string>;
  CHECK(operations().empty());
  const InstanceId id = store.Make();
  const InstanceId twin = store.Make();  // of the same image, which is fetched once
  CHECK(operations() == Lines{"artifact fetch"});
  REQUIRE(store.artifacts.RecordFetched(store.kUrl, BlobOf('a'), ""));
  CHECK(operations().empty());
  REQUIRE(store.instances.Claim(id));
  CHECK(operations() == Lines{"instance build"});
  REQUIRE(store.instances.Built(store.Get(id), {BlobOf('a').sha256}, store.Created(id)));
  CHECK(operations().empty());
  REQUIRE(store.instances.RequestDelete(id));
  CHECK(operations() == Lines{"instance delete"});
  REQUIRE(store.instances.Deleted(id));
  REQUIRE(store.artifacts.Request(store.web, store.kUrl, false, store.n1));
  REQUIRE(store.role.Claim(store.n1, 0));
  CHECK(operations() == Lines{"artifact fetch", "role serve"});
}

TEST_CASE("ClusterStore: concurrent calls that create a setting agree on its value", "[host]") {
  TestStore store;
  const auto values = Race(8, [&](int i) {
    return store.cluster.GetOrMake("token_secret", fmt::format("value {}", i));
  });
  REQUIRE(Succeeded(values) == 8);
  for (const auto& value : values) CHECK(*value == *values[0]);
  CHECK(store.cluster.GetOrMake("token_secret", "later").value() == *values[0]);
  CHECK_FALSE(store.cluster.GetOrMake("authority", std::string(4001, 'x')));
}

TEST_CASE("ClusterStore: only one of several concurrent calls replaces a setting", "[host]") {
  TestStore store;
  REQUIRE(store.cluster.GetOrMake("gossip_keys", "old"));
  const auto results = Race(
      8, [&](int i) { return store.cluster.Replace("gossip_keys", "old", fmt::format("{}", i)); });
  CHECK(Succeeded(results) == 1);
  CHECK(store.cluster.Get("gossip_keys").value() != "old");
  CHECK(store.cluster.Get("saved_at").error().code == Code::kNotFound);
}

TEST_CASE("ClusterStore: the hosts of the database keep their order", "[host]") {
  TestStore store;
  CHECK(store.cluster.DatabaseHosts().value().empty());
  for (const char* ip : {"192.0.2.11", "192.0.2.1", "192.0.2.12", "192.0.2.1"}) {
    REQUIRE(store.cluster.AddDatabaseHost(ip));
  }
  const auto hosts = [&] { return store.cluster.DatabaseHosts().value(); };
  CHECK(hosts() == "192.0.2.11:13306,192.0.2.1:13306,192.0.2.12:13306");
  REQUIRE(store.cluster.RemoveDatabaseHost("192.0.2.1"));
  REQUIRE(store.cluster.RemoveDatabaseHost("192.0.2.1"));
  CHECK(hosts() == "192.0.2.11:13306,192.0.2.12:13306");
  REQUIRE(store.cluster.RemoveDatabaseHost("192.0.2.11"));
  REQUIRE(store.cluster.RemoveDatabaseHost("192.0.2.12"));
  CHECK(hosts().empty());
  REQUIRE(store.cluster.AddDatabaseHost("192.0.2.13"));
  CHECK(hosts() == "192.0.2.13:13306");
}

TEST_CASE("EventStore: the events of instances do not displace those about keys", "[host]") {
  TestStore store;
  const auto count = [&](const char* type) {
    return store.Count("SELECT COUNT(*) FROM events WHERE namespace = 'web' AND object_type = ?",
                       type);
  };
  for (const char* key : {"a", "b", "c", "d"})
    REQUIRE(store.namespaces.PutKey(store.web, {key, "hash", key}));
  for (int i = 0; i < 5; ++i) store.Make();
  REQUIRE(store.events.Trim(3));
  CHECK(count("instance") == 3);
  CHECK(count("namespace") == 3);
  CHECK(store.events.List({.object_type = "namespace", .object = "web"})->at(0).message ==
        "key d added");
}

}  // namespace
