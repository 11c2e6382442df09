// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/groups/group_plan.h"

#include "node/reconcile/groups/port_health.h"
#include "tests/catch.h"
#include "tests/trusted_time.h"

namespace sf::reconcile {
namespace {

struct GroupScene {
  Group group;
  std::vector<Instance> members = {};
  std::set<NodeId> drained = {};

  GroupScene() {
    group.name = "web";
    group.keep = 3;
    for (int number = 1; number <= 3; ++number) Add(number);
  }
  Instance& Add(int number) {
    Instance& member = members.emplace_back();
    member.uuid = InstanceId(fmt::format("uuid-{}", number));
    member.spec.name = MemberName(group, number);
    member.node = NodeId(fmt::format("n{}", number));
    member.state = InstanceState::kCreated;
    member.power_state = PowerState::kOn;
    member.member = {GroupId("g"), MarkOf(group.wanted), /*ready=*/true};
    return member;
  }
  GroupPlan Plan() const { return PlanGroup(group, members, drained, test::TrustedTimes::At(100)); }
};

using Ids = std::vector<InstanceId>;
using Numbers = std::vector<std::int64_t>;

}  // namespace

TEST_CASE("PlanGroup: a group whose members are all ready needs nothing") {
  const GroupPlan plan = GroupScene().Plan();
  CHECK(plan.complete);
  CHECK((plan.make.empty() && plan.failed.empty() && !plan.replace));
}

TEST_CASE("PlanGroup: missing members are made, and surplus ones deleted") {
  GroupScene scene;
  scene.members.erase(scene.members.begin());
  scene.Add(4);  // It stands in for the first.
  scene.Add(5);
  const GroupPlan plan = scene.Plan();
  CHECK(plan.make == Numbers{1});
  CHECK(plan.surplus == Ids{InstanceId("uuid-5")});
  CHECK_FALSE(plan.complete);
}

TEST_CASE("PlanGroup: a lost member is made anew, and a failed one has to go first") {
  GroupScene scene;
  scene.members[0].state = scene.members[1].state = InstanceState::kError;
  scene.members[0].lost_from = InstanceState::kCreated;
  CHECK(scene.Plan().make == Numbers{1});
  CHECK(scene.Plan().failed == Ids{InstanceId("uuid-2")});
  scene.members[1].state = InstanceState::kDeleteWait;
  CHECK(scene.Plan().failed.empty());
  CHECK(scene.Plan().make == Numbers{1});
}

TEST_CASE("PlanGroup: deadlines order the members whose time is over, but not a change") {
  GroupScene scene;
  scene.members[0].delete_at = 90;
  scene.members[1].delete_at = 80;
  scene.members[2].delete_at = 70;
  CHECK(scene.Plan().replace == InstanceId("uuid-3"));
  scene.group.wanted = {{"cpus", 2}};
  CHECK(scene.Plan().replace == InstanceId("uuid-1"));
}

TEST_CASE("PlanGroup: a change replaces one member after the other") {
  GroupScene scene;
  scene.group.wanted = {{"cpus", 2}};
  const std::string mark = MarkOf(scene.group.wanted);
  CHECK(scene.Plan().replace == InstanceId("uuid-1"));
  scene.members[0].member = {GroupId("g"), mark, /*ready=*/false};
  CHECK_FALSE(scene.Plan().replace);  // not before this one is ready
  scene.members[0].state = InstanceState::kError;
  CHECK_FALSE(scene.Plan().replace);
  CHECK(scene.Plan().failed == Ids{InstanceId("uuid-1")});
  scene.members[0].state = InstanceState::kCreated;
  scene.members[0].member.ready = true;
  CHECK(scene.Plan().replace == InstanceId("uuid-2"));
  scene.members[2].member.ready = false;  // It serves nobody.
  CHECK(scene.Plan().replace == InstanceId("uuid-3"));
}

TEST_CASE("PlanGroup: after an undo, only what was changed is replaced") {
  GroupScene scene;
  scene.members[0].member = {GroupId("g"), "other", /*ready=*/false};
  CHECK(scene.Plan().replace == InstanceId("uuid-1"));
  scene.members[0].member = {GroupId("g"), MarkOf(scene.group.wanted), true};
  CHECK(scene.Plan().complete);
}

TEST_CASE("PlanGroup: with a surge, another member is there during the change") {
  GroupScene scene;
  scene.group.surge = true;
  CHECK(scene.Plan().complete);
  scene.group.wanted = {{"cpus", 2}};
  CHECK(scene.Plan().make == Numbers{4});
  CHECK_FALSE(scene.Plan().replace);
  scene.Add(4);
  CHECK(scene.Plan().replace == InstanceId("uuid-1"));
  for (Instance& member : scene.members) member.member.made_from = MarkOf(scene.group.wanted);
  CHECK(scene.Plan().surplus == Ids{InstanceId("uuid-4")});
}

TEST_CASE("PlanGroup: members leave a drained node one by one") {
  GroupScene scene;
  scene.drained = {NodeId("n2"), NodeId("n3")};
  CHECK(scene.Plan().replace == InstanceId("uuid-2"));
  CHECK(scene.Plan().reason == GroupPlan::Reason::kDrained);
}

TEST_CASE("PortHealth: a refusal counts at once, and timeouts only three in a row") {
  using enum net::PortState;
  GroupScene scene;
  scene.group.ready = "tcp/80";
  PortHealth health;
  const auto ready_after = [&](net::PortState first, net::PortState second, net::PortState third) {
    auto& members = scene.members;
    health.Record({{members[0].uuid, first}, {members[1].uuid, second}, {members[2].uuid, third}});
    Numbers ready;
    for (Instance& member : members) {
      member.member.ready = PassesTest(scene.group, member, health.IsOpen(member, members));
      if (member.member.ready) ready.push_back(MemberNumber(scene.group, member.spec.name));
    }
    return ready;
  };
  CHECK(ready_after(kTimedOut, kTimedOut, kRefused) == Numbers{1, 2});
  CHECK(ready_after(kTimedOut, kOpen, kTimedOut) == Numbers{1, 2});
  CHECK(ready_after(kTimedOut, kTimedOut, kOpen) == Numbers{2, 3});
  CHECK(ready_after(kTimedOut, kTimedOut, kUnknown) == Numbers{2, 3});
  // The last member leaves only for a refusal.
  CHECK(ready_after(kTimedOut, kTimedOut, kRefused) == Numbers{2});
  CHECK(ready_after(kTimedOut, kRefused, kRefused).empty());
}

TEST_CASE("PassesTest: a member counts when it runs, and its agent or its port answers") {
  Group group;
  Instance member;
  CHECK_FALSE(PassesTest(group, member));
  member.state = InstanceState::kCreated;
  member.power_state = PowerState::kOn;
  CHECK(PassesTest(group, member));
  member.member.needs_agent = true;
  CHECK_FALSE(PassesTest(group, member));
  member.agent.start_time = 1;
  CHECK(PassesTest(group, member));
  group.ready = "agent";
  CHECK_FALSE(PassesTest(group, member));
  member.agent.state = "ready";
  CHECK(PassesTest(group, member));
  group.ready = "tcp/80";
  CHECK(PassesTest(group, member, true));
  CHECK_FALSE(PassesTest(group, member, false));
  CHECK_FALSE(PassesTest(group, member));
  member.member.ready = true;  // Its network is not served for a moment.
  CHECK(PassesTest(group, member));
  member.power_state = PowerState::kOff;
  CHECK_FALSE(PassesTest(group, member, true));
}

TEST_CASE("MemberNumber: only names that the group gives have one") {
  Group group;
  group.name = "web";
  CHECK(MemberNumber(group, "web-12") == 12);
  for (const char* const other : {"web", "web-", "web-012", "web--1", "web-1x", "db-1", "web-+1"}) {
    CAPTURE(other);
    CHECK(MemberNumber(group, other) <= 0);
  }
}

}  // namespace sf::reconcile
