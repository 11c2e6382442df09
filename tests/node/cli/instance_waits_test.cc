// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/instance_waits.h"

#include "tests/catch.h"

namespace sf::cli {

TEST_CASE("HasFailed: a group's problem does not end a wait for members that boot") {
  using enum GroupMemberState;
  const auto has_failed = [](std::initializer_list<GroupMemberState> states) {
    GroupView group;
    group.keep = 2;
    group.problem = "web-2 has no agent that answers";
    for (const GroupMemberState state : states) group.members.emplace_back().state = state;
    return HasFailed(group);
  };
  CHECK_FALSE(has_failed({kReady, kStarting}));
  CHECK_FALSE(has_failed({kOutdated, kOutdated, kStarting}));
  CHECK(has_failed({kStarting}));
  CHECK(has_failed({kStarting, kError}));
  CHECK(has_failed({kStarting, kOff}));
  CHECK(has_failed({kReady, kOutdated}));
  CHECK_FALSE(HasFailed(GroupView()));
}

}  // namespace sf::cli
