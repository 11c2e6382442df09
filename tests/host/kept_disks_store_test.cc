// SPDX-License-Identifier: Apache-2.0
// Which disks the nodes keep, and for how long.
#include "node/store/tombstones.h"
#include "node/types/kept_disks.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"
#include "tests/trusted_time.h"

namespace {

using namespace sf;
using namespace sf::test;
using Catch::Matchers::Contains;
using InstanceIds = std::vector<InstanceId>;

struct KeepingStore : TestStore {
  KeepingStore() { REQUIRE(database.Execute("UPDATE nodes SET undo_seconds = 86400")); }

  InstanceId Build(const Instance& wanted) {
    REQUIRE(Record(wanted));
    REQUIRE(instances.Claim(wanted.uuid));
    REQUIRE(instances.Built(Get(wanted.uuid), {""}, Created(wanted.uuid)));
    return wanted.uuid;
  }
  InstanceId Delete(const InstanceId& id, OldDisks disks = OldDisks::kKeep) {
    REQUIRE(instances.RequestDelete(id, disks));
    REQUIRE(instances.Deleted(id));
    return id;
  }
  Instance RestoreOf(const InstanceId& id) const {
    Instance heir = Wanted();
    heir.disks_from = heir.spec.guest_id = heir.spec.lineage = id;
    return heir;
  }
  InstanceIds Kept(const store::KeptDisksFilter& filter = {}) {
    return kept_disks.List(filter).value() | std::views::transform(&KeptDisks::uuid) |
           std::ranges::to<std::vector>();
  }
  std::string LastEventOf(const InstanceId& id) {
    return events.List({.object_type = "instance", .object = id.value}).value().at(0).message;
  }
  /// Writes the rows of a rebuild as release 0.7.0 does, and returns the successor.
  InstanceId RebuildAsOlderRelease(const InstanceId& old) {
    Instance successor = Wanted();
    successor.spec.lineage = LineageOf(Get(old));
    Delete(old, OldDisks::kPurge);
    Build(successor);
    REQUIRE(
        database.Execute("UPDATE instances SET undo_uuid = ?, undo_node = 'n1',"
                         " undo_until = UNIX_TIMESTAMP() + 500 WHERE uuid = ?",
                         old, successor.uuid));
    return successor.uuid;
  }
};

TEST_CASE("KeptDisks: only used disks of lasting instances are kept, each under its own name",
          "[host]") {
  KeepingStore store;
  store.Delete(store.Make());
  store.Delete(store.MakeBuilt(), OldDisks::kPurge);
  Instance leased = store.Wanted();
  leased.leased = true;
  store.Delete(store.Build(leased));
  CHECK(store.Kept().empty());

  InstanceIds ids;
  for (int i = 0; i < 5; ++i) ids.push_back(store.Delete(store.MakeBuilt()));
  CHECK(store.Kept() == ids);
  std::set<std::string> names;
  for (const KeptDisks& kept : store.kept_disks.List({}).value()) {
    CHECK_THAT(kept.name, Catch::Matchers::Matches(R"(deleted-\d{8}-\d{6}(-[2-5])?)"));
    CHECK(store.Get(kept.uuid).undo_until == kept.kept_until);
    names.insert(kept.name);
  }
  CHECK(names.size() == ids.size());
  CHECK(store.Rows().tasks.kept_disks.size() == ids.size());
  CHECK(store.nodes.Find(store.n1)->used.disk_gb == 0);
  CHECK(store.namespaces.Use(store.web).value().at("disk") == 0);

  REQUIRE(store.database.Execute("UPDATE nodes SET undo_seconds = 0"));
  CHECK(store.Get(store.Delete(store.MakeBuilt())).undo_until == 0);
  CHECK(store.Kept() == ids);
}

TEST_CASE("KeptDisks: they expire only by a trusted time, and their instance's row lasts as long",
          "[host]") {
  KeepingStore store;
  const InstanceId id = store.Delete(store.MakeBuilt());
  store.Age("instances", "updated_at", 7200);
  CHECK(store.instances.Reap(3600, 10).value() == 0);
  store.Age("kept_disks", "kept_until", 86401);
  const double until = store.kept_disks.List({}).value().at(0).kept_until;
  REQUIRE(store.kept_disks.WithdrawExpired(TrustedTimes::At(until - 1)));
  CHECK(store.Kept() == InstanceIds{id});
  REQUIRE(store.kept_disks.WithdrawExpired(TrustedTimes::At(until + 1)));
  CHECK(store.Kept().empty());
  CHECK_THAT(store.LastEventOf(id), Contains("because their time is over"));
  CHECK(store::HasTombstone(store.database, id.value).value());
  CHECK(store.instances.Reap(3600, 10).value() == 1);
}

TEST_CASE("KeptDisks: a thousand short-lived instances push out no long-lived one", "[host]") {
  KeepingStore store;
  const NamespaceId other("other");
  REQUIRE(store.namespaces.Create(other, std::nullopt));
  Instance foreign = store.Wanted();
  foreign.spec.name_space = other;
  store.Delete(store.Build(foreign));
  Instance large = store.Wanted();
  large.disks[0].size_gb = 900'000;
  store.Build(large);
  store.Age("instances", "created_at", 86400);
  store.Delete(large.uuid);

  constexpr int kThreads = 4, kEach = 250;
  const auto churn = [&store](int /*thread*/) -> Result<void> {
    for (int i = 0; i < kEach; ++i) {
      const Instance made = TRY(store.Record(store.Wanted()));
      TRY(store.instances.Claim(made.uuid));
      TRY(store.instances.Built(made, {""}, KeepingStore::Created(made.uuid)));
      TRY(store.instances.RequestDelete(made.uuid));
      TRY(store.instances.Deleted(made.uuid));
    }
    return {};
  };
  CHECK(Succeeded(Race(kThreads, churn)) == kThreads);
  const InstanceIds own = store.Kept({.name_space = store.web});
  CHECK(std::ssize(own) == kMaxKeptDiskSets);
  CHECK(own.front() == large.uuid);
  CHECK(store.Kept({.name_space = other}) == InstanceIds{foreign.uuid});
  CHECK(store.Count("SELECT COUNT(*) FROM events WHERE action = 'undo.withdrawn'") ==
        kThreads * kEach + 1 - kMaxKeptDiskSets);
  foreign.uuid = InstanceId(MakeUuid());
  foreign.disks[0].size_gb = 1'000'000;
  CHECK(store.Record(foreign));  // They hold none of the node's capacity.
}

TEST_CASE("KeptDisks: a restore and an erasure never both succeed", "[host]") {
  KeepingStore store;
  for (int round = 0; round < 10; ++round) {
    const InstanceId id = store.Delete(store.MakeBuilt());
    const auto done = Race(3, [&](int i) -> Result<void> {
      if (i == 0)
        return TRY(store.kept_disks.Erase(id)) ? Result<void>() : Fail(Code::kConflict, "taken");
      return store.Together(store::Finish::kCommit, [&](store::Store& within) -> Result<void> {
        const Instance heir = store.RestoreOf(id);
        TRY(within.kept_disks.Lock(heir));
        TRY(within.instances.Create(heir, KeepingStore::Ranked({"n1"})));
        return {};
      });
    });
    CHECK(Succeeded(done) == 1);
  }
}

TEST_CASE("KeptDisks: they are still kept if their restore ends before it is built", "[host]") {
  KeepingStore store;
  const InstanceId id = store.Delete(store.MakeBuilt());
  const InstanceId heir = store.Record(store.RestoreOf(id)).value().uuid;
  CHECK(store.Kept().empty());
  store.Delete(heir);
  CHECK(store.Kept() == InstanceIds{id});
  CHECK(store.kept_disks.RowForDisksOf(heir).value() == id);

  const InstanceId built = store.Build(store.RestoreOf(id));
  CHECK(store.Rows().tasks.kept_disks.empty());
  store.Delete(built);
  CHECK(store.Kept() == InstanceIds{built});
}

TEST_CASE("KeptDisks: they go with their namespace or their node", "[host]") {
  KeepingStore store;
  const InstanceId id = store.Delete(store.MakeBuilt());
  if (GENERATE(true, false)) {
    REQUIRE(store.namespaces.Delete(store.web));
    CHECK_THAT(store.LastEventOf(id), Contains("their namespace was deleted"));
  } else {
    store.Age("nodes", "heartbeat", 3600);
    REQUIRE(store.nodes.Delete(store.n1));
    CHECK_THAT(store.LastEventOf(id), Contains("their node was deleted"));
  }
  CHECK(store.Count("SELECT COUNT(*) FROM kept_disks") == 0);
}

TEST_CASE("KeptDisks: the undo that 0.7.0 offers becomes a row, and stays erased", "[host][ci]") {
  KeepingStore store;
  const InstanceId earlier = store.Delete(store.MakeBuilt());
  const InstanceId old = store.MakeBuilt();
  const InstanceId current = store.RebuildAsOlderRelease(old);
  REQUIRE(store.database.Execute(
      "UPDATE instances SET lineage = '', created_at = 1799000000 WHERE uuid = ?", current));
  store.RepeatStepsFrom(73);
  REQUIRE(store.Kept() == InstanceIds{earlier, old});
  const KeptDisks kept = store.kept_disks.List({.uuid = old}).value().at(0);
  CHECK(kept.name == "replaced-20270103-181320");
  CHECK(kept.kept_until == store.Get(current).undo_until);

  REQUIRE(store.kept_disks.Erase(old).value());
  CHECK(store.Get(current).undo_until == 0);
  store.RepeatStepsFrom(73);
  CHECK(store.Kept() == InstanceIds{earlier});
}

TEST_CASE("KeptDisks: a row goes if 0.7.0 has restored or erased its disks", "[host][ci]") {
  KeepingStore store;
  const InstanceId id = store.Delete(store.MakeBuilt());
  SECTION("restored") {
    REQUIRE(
        store.database.Execute("UPDATE instances SET disks_from = ?, spec = JSON_SET(spec, "
                               "'$.guest_id', ?) WHERE uuid = ?",
                               id, id, store.MakeBuilt()));
  }
  SECTION("erased") { REQUIRE(store.database.Execute("UPDATE nodes SET knows_schema = 61")); }
  store.RepeatStepsFrom(73);
  CHECK(store.Kept().empty());
}

TEST_CASE("KeptDisks: those of an instance that expired under 0.7.0 get a row", "[host][ci]") {
  KeepingStore store;
  const InstanceId id = store.MakeBuilt();
  REQUIRE(store.instances.RequestDelete(id, OldDisks::kPurge));
  REQUIRE(store.database.Execute("UPDATE instances SET keeps_disks = TRUE"));
  const bool is_in_lost_found = GENERATE(true, false);
  if (is_in_lost_found) REQUIRE(store.instances.Deleted(id));
  store.RepeatStepsFrom(73);
  CHECK(store.Kept().empty() == is_in_lost_found);

  for (int i = 0; i < 2; ++i) REQUIRE(store.kept_disks.AdoptExpired(id, 500));
  REQUIRE(store.Kept() == InstanceIds{id});
  const KeptDisks kept = store.kept_disks.List({}).value().at(0);
  CHECK(kept.name.starts_with("deleted-"));
  CHECK(kept.kept_until - kept.kept_at == Approx(is_in_lost_found ? 500 : 86400).margin(60));
  CHECK(store.Get(id).undo_until == kept.kept_until);
  CHECK(store::HasTombstone(store.database, id.value).value());
}

}  // namespace
