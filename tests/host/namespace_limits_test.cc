// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/namespace_limits.h"

#include "node/types/error.h"
#include "tests/catch.h"
#include "tests/host/test_networks.h"
#include "tests/host/test_store.h"

namespace {

using namespace sf;
using namespace sf::test;
using Catch::Matchers::Contains;

TEST_CASE("Limits: of many creates at once, on several nodes, exactly as many succeed as may",
          "[host]") {
  TestStore store;
  store.AddNode("n2", {1000, 1'000'000, 1'000'000});
  REQUIRE(store.namespaces.SetLimits(store.web, {{"instances", 10}, {"cpus", 100}}));
  const auto made = Race(30, [&](int i) {
    Instance wanted = store.Wanted();
    wanted.node = NodeId(i % 2 == 0 ? "n1" : "n2");
    return store.Record(wanted);
  });
  CHECK(Succeeded(made) == 10);
  for (const auto& result : made) {
    if (result) continue;
    CHECK(result.error().code == Code::kNoCapacity);
    CHECK_THAT(result.error().message,
               Contains("instance quota exceeded in namespace web: 10 of 10 used, "
                        "1 more requested; used by box, box"));
  }
  CHECK(store.namespaces.Use(store.web)->at("cpus") == 10);
}

TEST_CASE("Limits: a lower limit changes nothing that exists, and only its own resource",
          "[host]") {
  NetworkTestStore store;
  store.Make();
  store.Make();
  REQUIRE(store.namespaces.SetLimits(store.web, {{"memory", 100}}));
  CHECK(store.namespaces.Find(store.web)->limits == Limits{{"memory", 100}});
  const auto refused = store.Record(store.Wanted());
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message,
             Contains("memory quota exceeded in namespace web: 128 of 100 MB used, 64 MB more "
                      "requested; used by box (64), box (64)"));
  CHECK(store.networks.Create(store.WantedNetwork()));

  REQUIRE(store.namespaces.SetLimits(store.web, {}));
  CHECK(store.Record(store.Wanted()));
}

TEST_CASE("Limits: networks and floating addresses count, also those of routes", "[host]") {
  NetworkTestStore store;
  const NetworkId network = store.MakeNatNetwork();
  REQUIRE(store.namespaces.SetLimits(store.web, {{"addresses", 2}, {"networks", 1}}));
  const auto is_full = [](const auto& result) {
    return !result && result.error().code == Code::kNoCapacity;
  };
  CHECK(is_full(store.networks.Create(store.WantedNetwork())));
  REQUIRE(store.networks.Route(network));
  InterfaceSpec floating = store.In(network);
  floating.floating = true;
  REQUIRE(store.Create({floating}));
  CHECK(store.namespaces.Use(store.web)->at("addresses") == 2);
  CHECK(is_full(store.networks.Route(network)));
  CHECK(is_full(store.Create({floating})));
  const Instance plain = store.CreateIn({network}).value();
  CHECK(is_full(store.interfaces.Float(plain.interfaces[0].uuid)));
}

TEST_CASE("Limits: what is uploaded counts once, and cached images do not", "[host]") {
  TestStore store;
  Blob blob = BlobOf('a');
  blob.size = 5'000'000'000;
  const BlobId id = store.blobs.Store(store.n1, blob).value().uuid;
  const auto publish = [&](const char* name) {
    return store.artifacts.Publish({.name_space = store.web,
                                    .type = "image",
                                    .source_url = std::string("sf://upload/web/") + name,
                                    .blob = id,
                                    .action = Action::kArtifactUploaded});
  };
  REQUIRE(store.namespaces.SetLimits(store.web, {{"disk", 4}}));
  const auto refused = publish("big");
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message,
             Contains("disk quota exceeded in namespace web: 5 GB needed, 4 GB allowed"));
  REQUIRE(store.namespaces.SetLimits(store.web, {{"disk", 5}}));
  REQUIRE(publish("big"));
  REQUIRE(publish("again"));
  CHECK(store.namespaces.Use(store.web)->at("disk") == 5);
}

TEST_CASE("Limits: all of it ends with the namespace, also if an older release deletes that",
          "[host]") {
  TestStore store;
  const NamespaceId lab("lab");
  const NamespaceKey reader{"look", "hash", "nonce", /*read_only=*/true};
  for (const bool by_old_release : {false, true}) {
    CAPTURE(by_old_release);
    REQUIRE(store.namespaces.Create(lab, std::nullopt));
    REQUIRE(store.namespaces.PutKey(lab, reader));
    REQUIRE(store.namespaces.SetLimits(lab, {{"cpus", 1}}));
    if (by_old_release) {
      REQUIRE(store.database.Execute("UPDATE namespaces SET state = 'deleted' WHERE name = 'lab'"));
    } else {
      REQUIRE(store.namespaces.Delete(lab));
    }
    REQUIRE(store.namespaces.Create(lab, std::nullopt));
    CHECK(store.namespaces.Keys(lab)->empty());
    CHECK(store.namespaces.Find(lab)->limits.empty());
    REQUIRE(store.namespaces.Delete(lab));
  }
}

TEST_CASE("InstanceStore: an instance is deleted when its time is over, unless it was extended",
          "[host]") {
  TestStore store;
  Instance wanted = store.Wanted();
  wanted.spec.lifetime_s = 100;
  const auto made = store.Record(wanted);
  REQUIRE(made);
  CHECK(made->delete_at > 0);
  CHECK(store.Get(made->uuid).delete_at == Approx(made->delete_at).margin(0.001));
  CHECK_FALSE(store.instances.DeleteIfDue(made->uuid).value());
  store.Age("instances", "delete_at", 101);
  REQUIRE(store.instances.DeleteAfter(made->uuid, 100));
  CHECK_FALSE(store.instances.DeleteIfDue(made->uuid).value());
  store.Age("instances", "delete_at", 101);
  CHECK(store.instances.DeleteIfDue(made->uuid).value());
  CHECK(store.State(made->uuid) == InstanceState::kDeleteWait);
  CHECK(store.instances.DeleteAfter(made->uuid, 100).error().code == Code::kNotReady);
  // Others stay for ever.
  const InstanceId kept = store.Make();
  CHECK_FALSE(store.instances.DeleteIfDue(kept).value());
}

}  // namespace
