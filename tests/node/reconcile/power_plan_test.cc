// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/power_plan.h"

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

/// It begins with a running instance that needs no action.
struct PowerCase {
  Instance row;
  PowerFacts facts{.domain = ActualDomain{PowerState::kOn}, .database_time = 100};

  PowerCase() {
    row.state = InstanceState::kCreated;
    row.power_state = PowerState::kOn;
  }

  PowerAction Next() const { return NextPowerAction(row, facts); }
  void Pass(int seconds) { facts.now += std::chrono::seconds(seconds); }
  /// The next press is due in 10 s, and the deadline is in 300 s.
  void Ask(PowerRequest request, double stop_at = 0) {
    facts.pending = {.request = request,
                     .next_press = facts.now + std::chrono::seconds(10),
                     .deadline = facts.now + std::chrono::seconds(300),
                     .stop_at = stop_at};
    facts.awaits_reboot = request == PowerRequest::kReboot;
  }
};

TEST_CASE_METHOD(PowerCase, "NextPowerAction: the domain and the row are made to agree") {
  constexpr ActualDomain kUp{PowerState::kOn};
  constexpr ActualDomain kPaused{PowerState::kPaused};
  constexpr ActualDomain kCrashed{PowerState::kCrashed};
  constexpr ActualDomain kHostRebooted{PowerState::kOff};
  constexpr ActualDomain kShutDown{.power = PowerState::kOff, .off_on_purpose = true};
  constexpr ActualDomain kStalled{.power = PowerState::kPaused, .is_stalled = true};
  struct Example {
    bool power_wanted;
    PowerState recorded;
    std::optional<ActualDomain> domain;
    PowerAction expected;
  };
  const Example examples[] = {{true, PowerState::kOn, kUp, PowerAction::kNone},
                              {true, PowerState::kUnknown, kUp, PowerAction::kRecord},
                              {true, PowerState::kOn, kPaused, PowerAction::kRecord},
                              {true, PowerState::kPaused, kPaused, PowerAction::kNone},
                              {true, PowerState::kOn, kStalled, PowerAction::kResume},
                              {true, PowerState::kOn, kCrashed, PowerAction::kStart},
                              {true, PowerState::kOn, kHostRebooted, PowerAction::kStart},
                              {true, PowerState::kOn, std::nullopt, PowerAction::kStart},
                              {true, PowerState::kOff, kShutDown, PowerAction::kRecord},
                              {false, PowerState::kOff, kShutDown, PowerAction::kNone},
                              {false, PowerState::kOff, kHostRebooted, PowerAction::kNone},
                              {false, PowerState::kOff, std::nullopt, PowerAction::kNone},
                              {false, PowerState::kOn, kCrashed, PowerAction::kRecord},
                              {false, PowerState::kOn, kUp, PowerAction::kPowerOff},
                              {false, PowerState::kOn, kStalled, PowerAction::kPowerOff}};
  for (const Example& example : examples) {
    INFO("example " << &example - examples);
    row.state = InstanceState::kCreated;
    row.power_wanted = example.power_wanted;
    row.power_state = example.recorded;
    facts.domain = example.domain;
    facts.row_is_stale = false;
    CHECK(Next() == example.expected);
    facts.row_is_stale = true;
    CHECK(Next() ==
          (example.expected == PowerAction::kStart ? example.expected : PowerAction::kNone));
    facts.row_is_stale = false;
    row.state = InstanceState::kDeleteWait;
    CHECK(Next() == PowerAction::kNone);
  }
}

TEST_CASE_METHOD(PowerCase, "NextPowerAction: a stalled guest that its owner paused stays paused") {
  facts.domain = {.power = PowerState::kPaused, .is_stalled = true};
  row.power_state = PowerState::kPaused;
  row.pause_wanted = true;
  CHECK(Next() == PowerAction::kNone);
}

TEST_CASE_METHOD(PowerCase, "NextPowerAction: an owner's request is repeated until its deadline") {
  Ask(GENERATE(PowerRequest::kShutDown, PowerRequest::kReboot));
  facts.row_is_stale = GENERATE(false, true);
  Pass(9);
  CHECK(Next() == PowerAction::kNone);
  Pass(1);
  CHECK(Next() == PowerAction::kPressButton);
  Pass(290);
  CHECK(Next() == PowerAction::kGiveUp);
  row.agent.state = kAgentStopped;
  CHECK(Next() == PowerAction::kForget);
  facts.domain = {.power = PowerState::kPaused};
  CHECK(Next() == PowerAction::kWait);
  row.power_wanted = false;
  CHECK(Next() == (facts.row_is_stale ? PowerAction::kWait : PowerAction::kPowerOff));
}

TEST_CASE_METHOD(PowerCase, "NextPowerAction: an owner's request ends with the guest's boot") {
  SECTION("the guest has rebooted") {
    Ask(PowerRequest::kReboot);
    Pass(10);
    facts.awaits_reboot = false;
  }
  SECTION("QEMU has ended, so the next boot must not get the request") {
    Ask(PowerRequest::kReboot);
    facts.domain = ActualDomain{GENERATE(PowerState::kOff, PowerState::kCrashed)};
  }
  SECTION("the guest has shut down") {
    Ask(PowerRequest::kShutDown);
    facts.domain = ActualDomain{PowerState::kOff, /*off_on_purpose=*/true};
  }
  SECTION("the domain is gone") {
    Ask(PowerRequest::kShutDown);
    facts.domain.reset();
  }
  CHECK(Next() == PowerAction::kForget);
}

TEST_CASE_METHOD(PowerCase, "NextPowerAction: a guest that dies during its shutdown stays off") {
  facts.domain = ActualDomain{PowerState::kCrashed};
  Ask(PowerRequest::kShutDown);
  CHECK(Next() == PowerAction::kFinishStop);
}

TEST_CASE_METHOD(PowerCase, "NextPowerAction: a stop time is enforced, also on a paused guest") {
  row.power_state = GENERATE(PowerState::kOn, PowerState::kPaused);
  facts.domain = ActualDomain{row.power_state};
  row.stop_at = 101;
  CHECK(Next() == PowerAction::kNone);
  row.stop_at = 100;
  CHECK(Next() == PowerAction::kBeginTimedStop);
  Ask(PowerRequest::kReboot);
  CHECK(Next() == PowerAction::kBeginTimedStop);

  Ask(PowerRequest::kShutDown, row.stop_at);
  CHECK(Next() == PowerAction::kNone);
  Pass(10);
  CHECK(Next() == PowerAction::kPressButton);
  SECTION("the guest is too slow") {
    Pass(290);
    row.agent.state = kAgentStopped;
  }
  SECTION("the guest obeys") { facts.domain = {.power = PowerState::kOff, .off_on_purpose = true}; }
  SECTION("QEMU crashes") { facts.domain = ActualDomain{PowerState::kCrashed}; }
  CHECK(Next() == PowerAction::kFinishStop);
}

TEST_CASE_METHOD(PowerCase, "NextPowerAction: a timed stop ends with its cause, or in an outage") {
  row.stop_at = 100;
  Ask(PowerRequest::kShutDown, row.stop_at);
  Pass(300);
  SECTION("its owner starts it") { row.stop_at = 3700; }
  SECTION("its namespace has no timer any more") { row.stop_at = 0; }
  SECTION("it is deleted") { row.state = InstanceState::kDeleteWait; }
  SECTION("the database is down") { facts.row_is_stale = true; }
  SECTION("heartbeats are missing") { facts.database_time = 0; }
  CHECK(Next() == PowerAction::kForget);
  facts.pending.reset();
  CHECK(Next() == PowerAction::kNone);
}

TEST_CASE_METHOD(PowerCase, "NextPowerAction: a later stop time gets a deadline of its own") {
  Ask(PowerRequest::kShutDown, /*stop_at=*/40);
  Pass(300);
  row.stop_at = 100;
  CHECK(Next() == PowerAction::kBeginTimedStop);
}

}  // namespace
}  // namespace sf::reconcile
