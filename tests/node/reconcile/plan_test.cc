// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/plan.h"

#include "tests/catch.h"
#include "tests/trusted_time.h"

namespace sf::reconcile {
namespace {

const InstanceId kId("11111111-1111-4111-8111-111111111111");
constexpr const char* kUrl = "http://images/tiny.qcow2";

Instance InState(InstanceState state) {
  Instance instance;
  instance.uuid = kId;
  instance.state = state;
  instance.power_state = PowerState::kOn;
  InstanceDisk disk;
  disk.url = kUrl;
  instance.disks = {disk};
  return instance;
}

template <PowerAction kAction>
struct PlannedPower {
  InstanceId id;
  operator PlannedAction() const { return PowerStep{id, kAction}; }
};
using StartInstance = PlannedPower<PowerAction::kStart>;
using StopInstance = PlannedPower<PowerAction::kPowerOff>;
using RecordPower = PlannedPower<PowerAction::kRecord>;

const ActualDomain kOn{PowerState::kOn};
const ActualDomain kSwitchedOff{PowerState::kOff, /*off_on_purpose=*/true};
const ActualDomain kCutOff{PowerState::kCrashed, /*off_on_purpose=*/false};

}  // namespace

TEST_CASE("Plan: old disks stay until the successor has started, and the old guest stops first") {
  const InstanceId old("22222222-2222-4222-8222-222222222222");
  const NodeId here("n1");
  Instance successor = InState(InstanceState::kInitial);
  successor.power_state = PowerState::kInitial;
  successor.node = GENERATE(NodeId("n1"), NodeId("n2"));
  successor.spec.replaces = old;
  successor.spec.keeps_old_disks = true;
  successor.waits_for_node = here;
  Actual actual;
  actual.images = {kUrl};
  actual.domains[old] = kOn;
  actual.folders = {old};
  const auto plan = [&] {
    Desired desired{.instances = {}, .images = {}, .successors = {successor}, .self = here};
    if (successor.node == here) desired.instances = {successor};
    return Plan(desired, actual);
  };
  CHECK(plan() == std::vector<PlannedAction>{RetireInstance{old, kId}});

  actual.domains.clear();
  CHECK(plan() ==
        std::vector<PlannedAction>{RetireInstance{old, kId}});  // The daemon died in between.
  successor.waits_for_node = NodeId();
  CHECK(plan() == (successor.node == here ? std::vector<PlannedAction>{BuildInstance{kId}}
                                          : std::vector<PlannedAction>()));

  successor.state = InstanceState::kError;
  CHECK(plan() == std::vector<PlannedAction>{
                      RemoveInstance{.id = old, .has_row = false, .successor_failed = true}});
}

TEST_CASE("Plan: a restore without space for both disks deletes the old ones once it is verified") {
  const InstanceId old("22222222-2222-4222-8222-222222222222");
  Instance successor = InState(InstanceState::kInitial);
  successor.spec.replaces = old;
  successor.spec.restored.emplace();
  Actual actual;
  actual.folders = {old};
  const auto plan = [&] {
    return Plan({.instances = {successor}, .images = {{kUrl, true}}, .successors = {successor}},
                actual);
  };
  CHECK(plan() == std::vector<PlannedAction>{VerifyRestore{kId}});
  actual.images = {kUrl};
  CHECK(plan() == std::vector<PlannedAction>{VerifyRestore{kId}});

  const bool is_good = GENERATE(true, false);
  if (is_good) {
    actual.verified = {kId};
  } else {
    successor.state = InstanceState::kError;
  }
  CHECK(plan() ==
        std::vector<PlannedAction>{RemoveInstance{.id = old, .successor_failed = !is_good}});
}

TEST_CASE("Plan: kept disks stay while they have a row or are asked for") {
  const InstanceId old("22222222-2222-4222-8222-222222222222");
  const std::vector<PlannedAction> ends = {ReviewKeptDisks{old}};
  Actual actual;
  actual.kept = {old};
  Desired desired;
  CHECK(Plan(desired, actual) == ends);
  desired.kept = {{old, 100}};
  CHECK(Plan(desired, actual).empty());
  CHECK(Plan(desired, {}) == ends);
  desired.now = test::TrustedTimes::At(100);
  CHECK(Plan(desired, actual) == ends);

  desired.kept.clear();
  desired.instances = {InState(InstanceState::kInitial)};
  desired.instances[0].disks_from = old;
  CHECK(Plan(desired, actual) ==
        std::vector<PlannedAction>{BuildInstance{kId}});  // It needs no image.
  actual = {};
  actual.folders = {old};
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{RemoveInstance{old}});
}

TEST_CASE("Plan: kept disks are put back if a backup returns the row of their instance") {
  Desired desired{{InState(InstanceState::kCreated)}, {}};
  desired.instances[0].power_state = PowerState::kOn;
  Actual actual;
  actual.kept = {kId};
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{PutBackDisks{kId}});
}

TEST_CASE("Plan: an empty node without rows needs no actions") { CHECK(Plan({}, {}).empty()); }

TEST_CASE("Plan: a snapshot is taken of a running domain, and also planned for a missing one") {
  Desired desired{{InState(InstanceState::kCreated)}, {}};
  desired.snapshots = {kId};
  Actual actual;
  actual.domains[kId] = kOn;
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{TakeSnapshots{kId, /*running=*/true}});
  desired.instances = {};
  actual.domains.clear();
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{TakeSnapshots{kId, /*running=*/false}});
}

TEST_CASE("Plan: an instance waits for its image, which is fetched first") {
  const auto state = GENERATE(InstanceState::kInitial, InstanceState::kCreating);
  const Desired desired{{InState(state)}, {{kUrl, /*recorded=*/false}}};
  CHECK(Plan(desired, {}) == std::vector<PlannedAction>{FetchImage{kUrl}});
}

TEST_CASE("Plan: an instance is built when its image is here, also again after a crash") {
  const auto state = GENERATE(InstanceState::kInitial, InstanceState::kCreating);
  const Desired desired{{InState(state)}, {{kUrl, /*recorded=*/true}}};
  Actual actual;
  actual.images = {kUrl};
  if (state == InstanceState::kCreating) {
    actual.domains[kId] = kOn;
    actual.folders = {kId};
  }
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{BuildInstance{kId}});
}

TEST_CASE("Plan: an image that is here but not recorded is fetched again") {
  const Desired desired{{InState(InstanceState::kInitial)}, {{kUrl, /*recorded=*/false}}};
  Actual actual;
  actual.images = {kUrl};
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{FetchImage{kUrl}, BuildInstance{kId}});
}

TEST_CASE("Plan: a built instance that runs needs no actions") {
  Actual actual;
  actual.domains[kId] = kOn;
  actual.folders = {kId};
  CHECK(Plan({{InState(InstanceState::kCreated)}, {}}, actual).empty());
}

TEST_CASE("Plan: an instance whose QEMU or host failed is started again") {
  Actual actual;
  actual.folders = {kId};
  if (GENERATE(true, false)) actual.domains[kId] = kCutOff;
  CHECK(Plan({{InState(InstanceState::kCreated)}, {}}, actual) ==
        std::vector<PlannedAction>{StartInstance{kId}});
}

TEST_CASE("Plan: an interface that was added is plugged in, once there is a domain to plug it in") {
  Instance instance = InState(InstanceState::kCreated);
  instance.interfaces.resize(2);
  instance.interfaces[1].state = "initial";
  Actual actual;
  CHECK(Plan({{instance}, {}}, actual) == std::vector<PlannedAction>{StartInstance{kId}});
  actual.domains[kId] = GENERATE(kOn, kSwitchedOff);
  CHECK(Plan({{instance}, {}}, actual) == std::vector<PlannedAction>{PlugInterfaces{kId}});
  instance.interfaces[1].state = "error";
  actual.domains[kId] = kOn;
  CHECK(Plan({{instance}, {}}, actual).empty());
}

TEST_CASE("Plan: an instance that its owner or guest switched off stays off") {
  Instance instance = InState(InstanceState::kCreated);
  Actual actual;
  actual.folders = {kId};
  SECTION("seen off for the first time, that is recorded") {
    actual.domains[kId] = kSwitchedOff;
    CHECK(Plan({{instance}, {}}, actual) == std::vector<PlannedAction>{RecordPower{kId}});
  }
  SECTION("and that is written down even if it was known to be off") {
    instance.power_state = PowerState::kOff;
    actual.domains[kId] = kSwitchedOff;
    CHECK(Plan({{instance}, {}}, actual) == std::vector<PlannedAction>{RecordPower{kId}});
    instance.power_wanted = false;
    CHECK(Plan({{instance}, {}}, actual).empty());
  }
  SECTION("after a reboot of the host, when libvirt has forgotten why it was off") {
    instance.power_wanted = false;
    instance.power_state = PowerState::kCrashed;
    actual.domains[kId] = kCutOff;
    CHECK(Plan({{instance}, {}}, actual).empty());
  }
  SECTION("also when its domain is gone") {
    instance.power_wanted = false;
    CHECK(Plan({{instance}, {}}, actual).empty());
  }
}

TEST_CASE("Plan: an instance that runs although its owner wants it off is switched off") {
  Instance instance = InState(InstanceState::kCreated);
  instance.power_wanted = false;
  Actual actual;
  actual.folders = {kId};
  actual.domains[kId] = kOn;
  CHECK(Plan({{instance}, {}}, actual) == std::vector<PlannedAction>{StopInstance{kId}});
}

TEST_CASE("Plan: deleted instances are removed, and so are domains and folders without a row") {
  Actual actual;
  SECTION("a row in delete-wait, with or without anything here") {
    if (GENERATE(true, false)) actual.domains[kId] = kOn;
    CHECK(Plan({{InState(InstanceState::kDeleteWait)}, {}}, actual) ==
          std::vector<PlannedAction>{RemoveInstance{kId, /*has_row=*/true}});
  }
  SECTION("a domain without a row") {
    actual.domains[kId] = kOn;
    CHECK(Plan({}, actual) == std::vector<PlannedAction>{RemoveInstance{kId, /*has_row=*/false}});
  }
  SECTION("a folder without a row") {
    actual.folders = {kId};
    CHECK(Plan({}, actual) == std::vector<PlannedAction>{RemoveInstance{kId, /*has_row=*/false}});
  }
}

TEST_CASE("Plan: a node with a new name keeps the instances that the rows place on its old name") {
  const InstanceId stray("22222222-2222-4222-8222-222222222222");
  Actual actual;
  actual.folders = {kId, stray};
  if (GENERATE(true, false)) actual.domains[kId] = kOn;
  Desired desired;
  desired.placed_elsewhere = {kId};
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{RemoveInstance{stray}});
}

TEST_CASE("Plan: a deleted member is removed when its clients have had their time") {
  Desired desired{{InState(InstanceState::kDeleteWait)}, {}};
  desired.instances[0].delete_at = 105;
  // A pause of expiry makes no difference.
  if (GENERATE(false, true)) desired.now = test::TrustedTimes::At(100);
  desired.as_of = 100;
  Actual actual;
  actual.domains[kId] = kOn;
  CHECK(Plan(desired, actual).empty());
  CHECK(IsWaiting(desired, actual));
  desired.as_of = 105;
  CHECK(Plan(desired, actual) == std::vector<PlannedAction>{RemoveInstance{kId, /*has_row=*/true}});
  CHECK_FALSE(IsWaiting(desired, actual));
}

TEST_CASE("Plan: without the database, guests are started again and nothing else happens") {
  Desired desired{{InState(InstanceState::kCreated)}, {{kUrl, /*recorded=*/false}}};
  desired.snapshots = {kId};
  desired.is_stale = true;
  Instance& instance = desired.instances[0];
  Actual actual;
  actual.folders = {kId, InstanceId("22222222-2222-4222-8222-222222222222")};
  actual.domains[kId] = kCutOff;
  REQUIRE(Plan(desired, actual) == std::vector<PlannedAction>{StartInstance{kId}});

  SECTION("a group's member waits") { instance.member.group = GroupId("web"); }
  SECTION("an instance without disks waits") { actual.folders.erase(kId); }
  SECTION("no interface is plugged in") { instance.interfaces.emplace_back().state = "initial"; }
  SECTION("no instance is removed") { instance.state = InstanceState::kDeleteWait; }
  SECTION("no instance is built") { instance.state = InstanceState::kCreating; }
  SECTION("no guest is powered off") {
    instance.power_wanted = false;
    actual.domains[kId] = kOn;
  }
  CHECK(Plan(desired, actual).empty());
}

TEST_CASE("Plan: nothing is done for an instance in error") {
  Actual actual;
  if (GENERATE(true, false)) {
    actual.domains[kId] = kOn;
    actual.folders = {kId};
  }
  CHECK(Plan({{InState(InstanceState::kError)}, {}}, actual).empty());
}

TEST_CASE("Plan: a lost instance first gets its state back, whatever is left of it") {
  Instance lost = InState(InstanceState::kError);
  lost.lost_from = GENERATE(InstanceState::kInitial, InstanceState::kCreated);
  Actual actual;
  if (GENERATE(true, false)) actual.domains[kId] = kCutOff;
  CHECK(Plan({{lost}, {}}, actual) == std::vector<PlannedAction>{TakeBackInstance{kId}});
}

}  // namespace sf::reconcile
