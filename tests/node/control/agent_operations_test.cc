// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/agent_operations.h"

#include "tests/catch.h"

namespace sf::control {
namespace {

TEST_CASE("Agent: a paused guest is not ready, even before its node has recorded that") {
  Instance instance;
  instance.uuid = InstanceId("i1");
  instance.spec.has_agent = true;
  instance.state = InstanceState::kCreated;
  instance.agent.state = "ready";
  instance.power_state = PowerState::kOn;
  CHECK(CheckAgentIsReady(instance));

  instance.power_state = PowerState::kPaused;
  const auto refused = CheckAgentIsReady(instance);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kInvalid);
  CHECK(refused.error().message == "the agent in instance i1 is not ready (instance paused)");
}

}  // namespace
}  // namespace sf::control
