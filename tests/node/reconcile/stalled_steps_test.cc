// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/stalled_steps.h"

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

using StepErrors = std::map<std::string, std::string>;

StalledSteps::Time StepSecond(int second) {
  return StalledSteps::Time(std::chrono::seconds(second));
}

TEST_CASE("StalledSteps: a step that keeps failing is listed with its last error") {
  const bool is_copy = GENERATE(false, true);
  StalledSteps steps;
  const auto fail_at = [&](int second) {
    steps.Begin("a", is_copy, StepSecond(second));
    steps.End("a", Fail(Code::kUnavailable, "error {}", second), StepSecond(second + 1));
  };
  fail_at(0);
  fail_at(70);
  CHECK(steps.List(StepSecond(74)).empty());
  CHECK(steps.List(StepSecond(75)) == StepErrors{{"a", "error 70"}});
  fail_at(80);
  CHECK(steps.List(StepSecond(81)) == StepErrors{{"a", "error 70"}});
  fail_at(400);
  CHECK(steps.List(StepSecond(401)) == StepErrors{{"a", "error 400"}});

  SECTION("until it succeeds") { steps.End("a", {}, StepSecond(402)); }
  SECTION("until it only waits") { steps.End("a", Fail(Code::kNotReady, "busy"), StepSecond(402)); }
  SECTION("until it is no longer wanted") { steps.KeepOnly({"b"}); }
  CHECK(steps.List(StepSecond(1000)).empty());
}

TEST_CASE("StalledSteps: only a copy may run for long, also after a failure") {
  StalledSteps steps;
  steps.End("copy", Fail(Code::kUnavailable, "once"), StepSecond(0));
  steps.Begin("copy", /*is_copy=*/true, StepSecond(1));
  steps.Begin("build", /*is_copy=*/false, StepSecond(1));
  CHECK(steps.List(StepSecond(3600)) == StepErrors{{"build", "the current step has not finished"}});
  steps.End("copy", Fail(Code::kUnavailable, "twice"), StepSecond(3600));
  CHECK_FALSE(steps.List(StepSecond(3601)).contains("copy"));
}

TEST_CASE("MessageFor: a stall is shown while it lasts, and hides no other error") {
  Instance instance;
  instance.uuid = InstanceId("i");
  instance.node = NodeId("n1");
  instance.state = InstanceState::kCreated;
  CHECK(MessageFor(instance, {{"another", "stuck"}}).empty());
  instance.error_message = MessageFor(instance, {{SnapshotKey(instance.uuid), "stuck"}});
  CHECK(instance.error_message == "no progress on node n1: stuck");
  CHECK(MessageFor(instance, {}).empty());

  instance.error_message = "bad image";
  CHECK(MessageFor(instance, {{"i", "stuck"}}) == "bad image");
  instance.state = InstanceState::kDeleteWait;
  CHECK(MessageFor(instance, {{"i", "stuck"}}) == "no progress on node n1: stuck");
}

}  // namespace
}  // namespace sf::reconcile
