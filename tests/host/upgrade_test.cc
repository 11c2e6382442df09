// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/upgrade.h"

#include "node/base/release.h"
#include "node/types/error.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace sf::test {
namespace {

struct TwoReleases : TestStore {
  TwoReleases(const std::string& release, int schema) {
    AddNode("n2", {1, 1, 1});
    REQUIRE(database.Execute("UPDATE nodes SET software = ?, knows_schema = ? WHERE name = 'n2'",
                             release, schema));
  }

  std::int64_t Version() { return Count("SELECT MAX(version) FROM schema_version"); }
};

TEST_CASE("CheckAllUpgraded: names the older nodes, until they are upgraded or deleted", "[host]") {
  TwoReleases store(std::string(kPreviousVersion), store::NewestStep() - 1);
  REQUIRE(store.nodes.SetState(NodeId("n2"), "stopped"));
  const auto refused = store.database.Transaction<void>(store::CheckAllUpgraded);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kConflict);
  CHECK(refused.error().reason == Reason::kUpgradeNeeded);
  CHECK_THAT(refused.error().message, Catch::Contains("upgrade of these nodes: n2."));
  CHECK(store.Version() == 24);

  SECTION("upgraded") { store.AddNode("n2", {1, 1, 1}); }
  SECTION("deleted") { REQUIRE(store.nodes.Delete(NodeId("n2"))); }
  CHECK(store.database.Transaction<void>(store::CheckAllUpgraded));
  CHECK(store.database.Transaction<void>(store::CheckAllUpgraded));
  CHECK(store.Version() == 28);
  CHECK(store::Migrate(store.database));
}

TEST_CASE("CheckAllUpgraded: nodes can still go back after a change that failed", "[host]") {
  TwoReleases store(ThisRelease(), store::NewestStep());
  const auto failed = store.database.Transaction<void>([](store::Session& session) -> Result<void> {
    TRY(store::CheckAllUpgraded(session));
    return Fail(Code::kInvalid, "a later check");
  });
  CHECK(CodeOf(failed) == Code::kInvalid);
  CHECK(store.Version() == 24);
}

TEST_CASE("Upgrade: a daemon starts beside the previous release, which can return", "[host]") {
  TwoReleases store(fmt::format("{}+g1234567", kPreviousVersion), store::NewestStep() - 1);
  CHECK(store::CheckNoOutdatedNodeRuns(store.database, store.n1));
  REQUIRE(store::ExcludeOutdatedReleases(store.database));
  CHECK(store.Version() == 27);  // 0.8.0 accepts that, and 0.7.0 does not.
}

TEST_CASE("Upgrade: an outdated node prevents a rolling upgrade only while it runs", "[host]") {
  TwoReleases store(std::string(kPreviousVersion), store::NewestStep() - 1);
  store.AddNode("n3", {1, 1, 1});
  REQUIRE(store.database.Execute("UPDATE nodes SET software = '0.7.0' WHERE name = 'n3'"));
  const auto refused = store::CheckNoOutdatedNodeRuns(store.database, store.n1);
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message, Catch::Contains(": n3 (0.7.0)."));
  SECTION("it stops") { REQUIRE(store.nodes.SetState(NodeId("n3"), "stopped")); }
  SECTION("it is deleted") {
    REQUIRE(store.database.Execute("UPDATE nodes SET state = 'deleted'"));
  }
  CHECK(store::CheckNoOutdatedNodeRuns(store.database, store.n1));
}

TEST_CASE("Upgrade: an outdated daemon must stop first, and cannot return", "[host]") {
  TwoReleases store("0.5.0+g57e6b11", 48);
  const auto refused = store::CheckNoOutdatedNodeRuns(store.database, store.n1);
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message, Catch::Contains("n2 (0.5.0+g57e6b11). Stop sf-node on all"));
  CHECK(store::CheckNoOutdatedNodeRuns(store.database, NodeId("n2")));

  SECTION("it stops") { REQUIRE(store.nodes.SetState(NodeId("n2"), "stopped")); }
  SECTION("it loses power") { store.Age("nodes", "heartbeat", 60); }
  CHECK(store::CheckNoOutdatedNodeRuns(store.database, store.n1));
  REQUIRE(store::ExcludeOutdatedReleases(store.database));
  CHECK(store.Version() == 27);
}

}  // namespace
}  // namespace sf::test
