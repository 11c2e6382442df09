// SPDX-License-Identifier: Apache-2.0
// Groups in the database: who takes the place of a member, and with which addresses.

#include "node/store/groups/group_store.h"

#include "node/types/error.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace {

using namespace sf;
using namespace sf::test;
using Catch::Matchers::Contains;

/// A store with a group that wants a NIC for each member, and this node as its keeper.
struct GroupStoreTest : TestStore {
  Tenure tenure;
  NetworkId network{MakeUuid()};
  Group group;
  bool has_agent = true;

  explicit GroupStoreTest(std::int64_t keep = 2) {
    REQUIRE(role.Claim(n1, 0));
    tenure = {1, n1};
    Network front;
    front.uuid = network;
    front.name = "front";
    front.name_space = web;
    front.netblock = Netblock::Parse("10.0.0.0/24").value();
    front.provide_nat = true;
    REQUIRE(networks.EnsureFloating(Netblock::Parse("192.168.20.0/24").value()));
    REQUIRE(networks.Create(front));
    group.uuid = GroupId(MakeUuid());
    group.name = "web";
    group.name_space = web;
    group.keep = keep;
    group.wanted = {{"cpus", 1}};
    REQUIRE(groups.Create(group));
  }

  Result<Instance> MakeMember(int number, bool floats = false) {
    Instance wanted = Wanted();
    wanted.spec.name = MemberName(group, number);
    wanted.spec.has_agent = has_agent;
    wanted.spec.interfaces.emplace_back().network = network;
    wanted.spec.interfaces.back().floating = floats;
    wanted.member = {group.uuid, MarkOf(group.wanted)};
    return instances.Create(wanted, Ranked({"n1"}),
                            [this](store::Session& session, Instance& made) {
                              return groups.Succeed(session, made, tenure);
                            });
  }
  std::int64_t Addresses() {
    return Count("SELECT COUNT(*) FROM addresses WHERE network_uuid = ?", network);
  }
  void End(const InstanceId& id) {
    REQUIRE(instances.RequestDelete(id));
    REQUIRE(instances.Deleted(id));
  }
};

TEST_CASE("GroupStore: a member needs an agent if one has answered in its place", "[host]") {
  GroupStoreTest store;
  const auto make = [&store](int number) {
    return store.instances.Find(store.MakeMember(number).value().uuid).value();
  };
  Instance member = make(1);
  CHECK_FALSE(member.member.needs_agent);
  REQUIRE(store.database.Execute("UPDATE instances SET agent_start_time = 1"));
  CHECK_FALSE(make(2).member.needs_agent);
  REQUIRE(store.database.Execute("UPDATE instance_groups SET surge = TRUE"));
  CHECK(make(3).member.needs_agent);
  // The first replacement never boots, and passes the need on.
  for (const bool has_agent : {true, true, false}) {
    store.End(member.uuid);
    store.has_agent = has_agent;
    member = make(1);
    CHECK(member.member.needs_agent == has_agent);
  }
}

TEST_CASE("GroupStore: the next member has the addresses of the one before it", "[host]") {
  GroupStoreTest store;
  const auto first = store.MakeMember(1, /*floats=*/true);
  REQUIRE(first);
  const Interface nic = first->interfaces.at(0);
  CHECK(store.MakeMember(1).error().code == Code::kNotReady);  // it is there
  store.End(first->uuid);
  CHECK(store.Addresses() == 1);  // kept for the next one
  const auto next = store.MakeMember(1, /*floats=*/true);
  REQUIRE(next);
  REQUIRE(next->interfaces.size() == 1);
  CHECK(next->interfaces[0].uuid == nic.uuid);
  CHECK(next->interfaces[0].mac == nic.mac);
  CHECK(next->interfaces[0].ipv4 == nic.ipv4);
  CHECK(next->interfaces[0].floating == nic.floating);
  CHECK(store.Get(next->uuid).interfaces[0].ipv4 == nic.ipv4);
  CHECK(store.Get(first->uuid).interfaces.empty());
  CHECK(store.Addresses() == 1);
}

TEST_CASE("GroupStore: a member is replaced when its node is lost, also if it was being deleted",
          "[host]") {
  GroupStoreTest store;
  const auto one = store.MakeMember(1);
  const auto two = store.MakeMember(2);
  REQUIRE(two);
  REQUIRE(store.instances.RequestDelete(two->uuid));
  const InstanceId lone = store.Make();
  store.Age("nodes", "heartbeat", 600);
  REQUIRE(store.nodes.DeclareLost(store.n1, 120, store.n1, 1));
  CHECK(store.State(one->uuid) == InstanceState::kError);
  CHECK(store.State(two->uuid) == InstanceState::kDeleted);
  for (const int number : {1, 2}) {
    const auto next = store.MakeMember(number);
    REQUIRE(next);
    CHECK(next->interfaces[0].ipv4 == (number == 1 ? one : two)->interfaces[0].ipv4);
  }
  CHECK(store.State(one->uuid) == InstanceState::kDeleted);
  CHECK(store.State(lone) == InstanceState::kError);  // It waits for its node.
  CHECK(store.nodes.TakeBack(one->uuid).error().code == Code::kConflict);
  CHECK(store.Addresses() == 2);
}

TEST_CASE("GroupStore: only the node with the tenure makes members, and each one once", "[host]") {
  GroupStoreTest store;
  const auto made = Race(8, [&](int) { return store.MakeMember(1); });
  CHECK(Succeeded(made) == 1);
  CHECK(store.Addresses() == 1);
  store.tenure.term = 0;
  CHECK_THAT(store.MakeMember(2).error().message, Contains("no longer held"));
  store.tenure.term = 1;
  store.group.wanted = {{"cpus", 2}};
  CHECK_THAT(store.MakeMember(2).error().message, Contains("has changed"));
  CHECK(store.Addresses() == 1);
}

TEST_CASE("GroupStore: deleting a group frees the addresses of all its places", "[host]") {
  GroupStoreTest store;
  const auto gone = store.MakeMember(1);
  const auto there = store.MakeMember(2);
  REQUIRE(there);
  store.End(gone->uuid);
  CHECK_THAT(store.namespaces.Delete(store.web).error().message, Contains("1 instance"));
  const auto members = store.groups.Delete(store.group.uuid);
  REQUIRE(members);
  REQUIRE(members->size() == 1);
  CHECK(members->front().uuid == there->uuid);
  CHECK(store.Addresses() == 1);
  REQUIRE(store.instances.Deleted(there->uuid));
  CHECK(store.Addresses() == 0);
  CHECK(store.groups.Find(store.group.uuid).error().code == Code::kNotFound);
}

TEST_CASE("GroupStore: a place that the group has no longer is freed", "[host]") {
  GroupStoreTest store;
  const auto second = store.MakeMember(2);
  REQUIRE(second);
  store.End(second->uuid);
  REQUIRE(store.groups.Change(store.group.uuid,
                              [](Group& group, const auto&) -> Result<store::RequestEffects> {
                                group.keep = 1;
                                return {};
                              }));
  CHECK(store.Addresses() == 0);

  store.End(store.MakeMember(1)->uuid);
  REQUIRE(store.groups.Reap());
  CHECK(store.Addresses() == 1);
  REQUIRE(
      store.database.Execute("UPDATE instance_groups SET keep = 0"));  // as an older release does
  REQUIRE(store.groups.Reap());
  CHECK(store.Addresses() == 0);
}

TEST_CASE("GroupStore: a plan that is out of date ends no member", "[host]") {
  GroupStoreTest store;
  const auto made = store.MakeMember(1);
  REQUIRE(store.instances.Claim(made->uuid));
  REQUIRE(store.instances.Built(*made, {""}, store.Created(made->uuid)));
  REQUIRE(store.groups.SetReady(made->uuid, true));
  const Group seen = store.groups.Find(store.group.uuid).value();
  const std::vector members = {store.Get(made->uuid)};
  SECTION("it was taken") { REQUIRE(store.groups.Take(seen, {.name = "ci"})); }
  SECTION("the group was changed") { REQUIRE(store.groups.AdoptPort(seen.uuid, 80)); }
  CHECK(store.groups.End(seen, members, {made->uuid}, "").error().code == Code::kNotReady);
  CHECK(store.State(made->uuid) == InstanceState::kCreated);
}

TEST_CASE("GroupStore: a member that powers off has failed, unless its owner asked for that",
          "[host]") {
  GroupStoreTest store;
  for (const bool asked : {false, true}) {
    const auto made = store.MakeMember(asked ? 1 : 2);
    REQUIRE(store.instances.Claim(made->uuid));
    REQUIRE(store.instances.Built(*made, {""}, store.Created(made->uuid)));
    REQUIRE(store.instances.RecordShutdownRequest(made->uuid, asked));
    REQUIRE(store.instances.RecordPower(made->uuid, PowerState::kOff, /*switched_off=*/true));
    CHECK(store.State(made->uuid) == (asked ? InstanceState::kCreated : InstanceState::kError));
  }
}

TEST_CASE("GroupStore: a restore leaves only the power of running members in doubt", "[host]") {
  GroupStoreTest store;
  std::vector<InstanceId> members;
  for (const int number : {1, 2}) {
    const auto made = store.MakeMember(number);
    REQUIRE(store.instances.Claim(made->uuid));
    REQUIRE(store.instances.Built(*made, {""}, store.Created(made->uuid)));
    members.push_back(made->uuid);
  }
  REQUIRE(store.instances.RecordPower(members[1], PowerState::kPaused, /*switched_off=*/false));
  REQUIRE(store.groups.DistrustMembers());
  CHECK(store.Get(members[0]).power_state == PowerState::kUnknown);
  CHECK(store.Get(members[1]).power_state == PowerState::kPaused);
}

TEST_CASE("GroupStore: names that others have are refused", "[host]") {
  GroupStoreTest store;
  CHECK(store.groups.Create(store.group).error().code == Code::kConflict);
  Instance other = store.Wanted();
  other.spec.name = "web-3";
  REQUIRE(store.Record(other));
  const auto grow = [](Group& group, const auto&) -> Result<store::RequestEffects> {
    group.keep = 3;
    return {};
  };
  CHECK_THAT(store.groups.Change(store.group.uuid, grow).error().message, Contains("web-3"));
  CHECK(store.groups.Find(store.group.uuid)->keep == 2);
}

TEST_CASE("GroupStore: fifty callers take fifty different members", "[host]") {
  GroupStoreTest store(50);
  for (int i = 1; i <= 50; ++i) {
    const auto made = store.MakeMember(i);
    REQUIRE(made);
    REQUIRE(store.instances.Claim(made->uuid));
    REQUIRE(store.instances.Built(*made, {""}, store.Created(made->uuid)));
    REQUIRE(store.groups.SetReady(made->uuid, true));
  }
  const std::int64_t before = store.database.statements();
  REQUIRE(store.groups.Take(store.group, {.name = "first"}));
  CHECK(store.database.statements() - before <= 5 + 2);  // with the limits of the transaction
  const auto twins = Race(8, [&](int) { return store.groups.Take(store.group, {.name = "twin"}); });
  CHECK(Succeeded(twins) == 1);
  for (const auto& one : twins) CHECK((one || one.error().reason == Reason::kNameInUse));
  const auto taken = Race(
      50, [&](int i) { return store.groups.Take(store.group, {.name = fmt::format("ci-{}", i)}); });
  std::set<std::string> different;
  for (const auto& one : taken) {
    if (one) different.insert(one->value);
    if (!one) CHECK(one.error().code == Code::kNotReady);
  }
  CHECK(different.size() == 48);
  CHECK(store.Count("SELECT COUNT(*) FROM instances WHERE group_uuid <> ''") == 0);
}

TEST_CASE("GroupStore: the picture has each change of a group", "[host]") {
  GroupStoreTest store;
  store::PictureReader reader(store, store.n1);
  const store::Picture first = reader.Read({}, true).value();
  REQUIRE(first.groups.size() == 1);
  REQUIRE(store.groups.SetProblem(first.groups[0], "no room"));
  const store::Picture second = reader.Read(first, false).value();
  CHECK(second.groups[0].problem == "no room");
  CHECK(second.changes > first.changes);
  REQUIRE(store.groups.Delete(store.group.uuid));
  CHECK(reader.Read(second, false)->groups.empty());
}

}  // namespace
