// SPDX-License-Identifier: Apache-2.0
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace sf::store {

TEST_CASE("SnapshotStore: an ending waits for an hour, and then the disks are kept", "[host]") {
  test::TestStore store;
  const InstanceId id = store.MakeBuilt();
  const auto debt_after = [&](int seconds) {
    REQUIRE(store.database.Execute("UPDATE instances SET updated_at = updated_at - ?", seconds));
    REQUIRE(store.snapshots.Reap(/*age_s=*/0));
    return store.snapshots.DebtOf(id).value();
  };
  REQUIRE(store.snapshots.Request(store.Get(id), {"vda"}));
  REQUIRE(store.snapshots.Fail(id, "it failed while the instance was still there"));
  CHECK(store.snapshots.DebtOf(id).value() == SnapshotDebt::kNone);

  REQUIRE(store.snapshots.Request(store.Get(id), {"vda"}));
  CHECK(debt_after(7200) == SnapshotDebt::kUnderWay);
  REQUIRE(store.instances.RequestDelete(id));
  CHECK(debt_after(3000) == SnapshotDebt::kUnderWay);
  CHECK(debt_after(601) == SnapshotDebt::kFailed);
  CHECK(debt_after(0) == SnapshotDebt::kFailed);
  CHECK_THAT(store.snapshots.List(store.Get(id)).value().at(0).error_message,
             Catch::Matchers::Contains(
                 "an hour after the end of its instance; the disks go to lost-found"));
}

}  // namespace sf::store
