// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/slow_disk.h"

#include "tests/catch.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

TEST_CASE("DiskSpeed: only a lasting latency changes the verdict") {
  DiskSpeed::Clock::time_point now;
  DiskSpeed speed(now);
  const auto is_slow_after = [&](std::chrono::seconds time, std::chrono::milliseconds latency,
                                 std::chrono::milliseconds others = 5ms) {
    for (const auto end = now + time; now < end;) speed.Note(latency, others, now += 4s);
    return speed.is_slow();
  };
  CHECK_FALSE(is_slow_after(20s, 5s));
  CHECK_FALSE(is_slow_after(4s, 10ms));
  CHECK_FALSE(is_slow_after(20s, 5s));
  CHECK(is_slow_after(8s, 5s));
  CHECK(is_slow_after(20s, 10ms));
  CHECK_FALSE(is_slow_after(8s, 10ms));

  CHECK_FALSE(is_slow_after(60s, 200ms));
  CHECK(is_slow_after(60s, 440ms));
  CHECK(is_slow_after(60s, 200ms));
  CHECK_FALSE(is_slow_after(60s, 440ms, 440ms));
  CHECK_FALSE(is_slow_after(60s, 2s, 1s));
  CHECK(is_slow_after(60s, 5s, 1s));
}

TEST_CASE("ChooseSlowDiskStep: a slow replica leaves the work only to two synced others") {
  SlowDiskFacts facts{.is_synced = true, .synced_others = 2};
  CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kNone);
  facts.is_slow = true;
  CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kDesync);
  facts.synced_others = 1;
  CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kNone);
}

TEST_CASE("ChooseSlowDiskStep: a desynced replica") {
  SlowDiskFacts facts{.is_slow = true, .is_desynced = true, .backlog = 500, .synced_others = 2};
  SECTION("stays so when another one fails") {
    facts.synced_others = 1;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kNone);
  }
  SECTION("returns when its disk is fast, and it has caught up") {
    facts.is_slow = false;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kNone);
    facts.backlog = 0;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kResync);
    facts.is_slow = true;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kNone);
  }
  SECTION("returns if an earlier host is desynced, too") {
    facts.synced_others = 1;
    facts.earlier_is_desynced = true;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kResync);
  }
  SECTION("stops past the limit of its backlog") {
    facts.backlog = kMaxBacklog + 1;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kStop);
  }
  SECTION("returns past that limit while its vote is needed, and stops afterwards") {
    facts.backlog = kMaxBacklog + 1;
    facts.synced_others = 1;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kResync);
    facts.is_desynced = false;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kNone);
    facts.synced_others = 2;
    CHECK(ChooseSlowDiskStep(facts) == SlowDiskStep::kStop);
  }
}

}  // namespace
}  // namespace sf
