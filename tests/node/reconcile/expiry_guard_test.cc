// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/expiry_guard.h"

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

TEST_CASE("PauseFor: a far error pauses expiry for a day, and a small one while it lasts") {
  using std::chrono::days, std::chrono::hours, std::chrono::minutes, std::chrono::seconds;
  const auto pause = [](seconds database_jump, seconds own_jump, seconds elapsed = seconds(10)) {
    const ClockReadings before{days(20'000), days(20'000), hours(1)};
    return PauseFor(before, {before.database + elapsed + database_jump,
                             before.own + elapsed + own_jump, before.uptime + elapsed})
        .count();
  };
  constexpr int kDay = 86'400;
  CHECK(pause({}, {}) == 0);
  CHECK(pause({}, {}, /*elapsed=*/days(3)) == 0);
  CHECK(pause(seconds(30), {}) == 0);
  CHECK(pause(minutes(30), minutes(30)) == 0);
  CHECK(pause(days(-8), days(-8)) == 0);
  CHECK(pause(minutes(2), {}) == 180);
  CHECK(pause({}, minutes(2)) == 180);
  CHECK(pause(hours(2), hours(2)) == kDay);
  CHECK(pause({}, hours(2)) == kDay);
  CHECK(pause({}, hours(-2)) == kDay);
  CHECK(pause(hours(-2), {}) == kDay);
}

}  // namespace
}  // namespace sf::reconcile
