// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/self_test_schedule.h"

#include <vector>

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

using Minutes = std::vector<int>;

struct SelfTestedHost {
  SelfTestSchedule schedule;
  bool works = true, is_slow = false;

  /// Returns the minutes at which tests ran.
  Minutes Pass(int minutes) {
    Minutes tests;
    for (int minute = 1; minute <= minutes; ++minute) {
      schedule.Advance(60);
      if (!schedule.BeginIfDue(is_slow)) continue;
      schedule.NoteResult(works, is_slow);
      tests.push_back(minute);
    }
    return tests;
  }
};

TEST_CASE("SelfTestSchedule: tests an hour after the last start of any domain") {
  SelfTestedHost host;
  CHECK(host.Pass(150) == Minutes{60, 120});
  host.schedule.NoteStartedDomain();
  CHECK(host.Pass(70) == Minutes{60});
}

TEST_CASE("SelfTestSchedule: a routine test fails at the second attempt, and then repeats") {
  SelfTestedHost host;
  host.works = false;
  CHECK(host.Pass(60) == Minutes{60});
  CHECK_FALSE(host.schedule.has_failed());
  CHECK(host.Pass(1) == Minutes{1});
  CHECK(host.schedule.has_failed());
  host.works = true;
  CHECK(host.Pass(10) == Minutes{1});
  CHECK_FALSE(host.schedule.has_failed());
}

TEST_CASE("SelfTestSchedule: a slow host fails only after a failed start") {
  SelfTestedHost host;
  host.works = false;
  host.Pass(60);
  REQUIRE_FALSE(host.schedule.BeginIfDue(false));
  host.schedule.Advance(60);
  REQUIRE(host.schedule.BeginIfDue(false));
  host.is_slow = true;
  host.schedule.NoteResult(false, host.is_slow);
  CHECK(host.Pass(600).empty());
  CHECK_FALSE(host.schedule.has_failed());
  host.schedule.NoteSuspicion();
  CHECK(host.Pass(1) == Minutes{1});
  CHECK(host.schedule.has_failed());
}

}  // namespace
}  // namespace sf::reconcile
