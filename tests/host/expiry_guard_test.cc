// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/expiry_guard.h"

#include "node/store/expiry_pause.h"
#include "node/store/reap.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace sf::test {
namespace {

constexpr double kWeekOff = 7 * 86400;

std::int64_t MinutesOfPause(TestStore& store) {
  return store::ReadExpiryPause(store.database).value().count() / 60;
}

/// Runs a node for one heartbeat, and then leaves the cluster off for a week.
void RunAndSwitchOff(TestStore& store, bool is_synchronized) {
  reconcile::ExpiryGuard guard(store.database, store.n1, [=] { return is_synchronized; });
  REQUIRE(guard.Begin());
  REQUIRE(guard.Watch(store.Rows()));
  store.Age("nodes", "heartbeat", kWeekOff);
  REQUIRE(store.database.Execute(
      "UPDATE cluster SET value = value - ? WHERE name = 'clock_confirmed_at'", kWeekOff));
}

TEST_CASE("ExpiryGuard: a clock that is confirmed before and after an outage ends its pause",
          "[host]") {
  const auto [was_synchronized, minutes_before, minutes_after] =
      GENERATE(table<bool, int, int>({{true, 0, 3}, {true, 600, 600}, {false, 0, 1440}}));
  TestStore store;
  RunAndSwitchOff(store, was_synchronized);
  if (minutes_before > 0)
    REQUIRE(store::PauseExpiry(store.database, std::chrono::minutes(minutes_before)));
  CHECK_FALSE(reconcile::ExpiryGuard::CheckOnce(store.database, store.n1).value());

  bool is_synchronized = false;
  reconcile::ExpiryGuard guard(store.database, store.n1, [&] { return is_synchronized; });
  REQUIRE(guard.Begin());
  REQUIRE(guard.Watch(store.Rows()));
  CHECK(MinutesOfPause(store) == 1440);
  is_synchronized = true;
  REQUIRE(guard.Watch(store.Rows()));
  CHECK(MinutesOfPause(store) == minutes_after);
}

TEST_CASE("ExpiryGuard: a confirmed clock does not end the pause for a jump", "[host]") {
  TestStore store;
  RunAndSwitchOff(store, /*is_synchronized=*/true);
  reconcile::ExpiryGuard guard(store.database, store.n1, [] { return true; });
  REQUIRE(guard.Begin());
  store::Picture ahead = store.Rows();
  ahead.as_of += kWeekOff;
  REQUIRE(guard.Watch(ahead));
  REQUIRE(guard.Watch(store.Rows()));
  CHECK(MinutesOfPause(store) == 1440);
  CHECK_FALSE(guard.TimeOf(store.Rows()));
}

TEST_CASE("Reap: while expiry is paused, old events stay, and new ones get their positions",
          "[host]") {
  TestStore store;
  store.Age("events", "timestamp", kWeekOff);
  const std::int64_t events = store.Count("SELECT COUNT(*) FROM events WHERE position = 0");
  REQUIRE(events > 0);
  REQUIRE(store::Reap(store, /*now=*/std::nullopt, /*event_days=*/1));
  CHECK(store.Count("SELECT COUNT(*) FROM events WHERE position > 0") == events);
}

}  // namespace
}  // namespace sf::test
