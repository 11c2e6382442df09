// SPDX-License-Identifier: Apache-2.0
#include "node/api/views.h"
#include "tests/catch.h"

namespace sf::api {

TEST_CASE("View: after a restore, a running member is not shown as off") {
  Instance member;
  member.state = InstanceState::kCreated;
  member.power_state = PowerState::kUnknown;
  const InstanceView view = View(member);
  CHECK(view.power_state == PowerState::kOn);
  CHECK(view.status == InstanceStatus::kRunning);
}

}  // namespace sf::api
