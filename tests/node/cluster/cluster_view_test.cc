// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/cluster_view.h"

#include <filesystem>

#include "node/base/file.h"
#include "node/base/netblock.h"
#include "node/cluster/cluster.h"
#include "node/cluster/role_keeper.h"
#include "tests/catch.h"

namespace sf {
namespace {

using gossip::MemberState;

NodeRecord Row(const std::string& name, const std::string& state, double silent_for) {
  NodeRecord node;
  node.name = NodeId(name);
  node.state = state;
  node.silent_for = silent_for;
  return node;
}

TEST_CASE("NodeForImages: a node that cannot build chooses a live one that can, if there is one") {
  ClusterView view;
  for (const char* name : {"a", "b", "c"}) {
    view.members.emplace_back().name = NodeId(name);
    view.members.back().advert.emplace();
  }
  view.members[0].state = MemberState::kDead;
  CHECK(NodeForImages(view, NodeId("c")).value == "c");
  view.members[2].advert->capacity.can_build = false;
  CHECK(NodeForImages(view, NodeId("c")).value == "b");
  view.members[1].advert->capacity.can_build = false;
  CHECK(NodeForImages(view, NodeId("c")).value == "c");
}

TEST_CASE("ClusterView: a row's state is corrected by what gossip knows") {
  struct Example {
    std::string row;
    std::optional<MemberState> member;
    double silent_for;
    std::string shown;
  };
  const auto example = GENERATE(values<Example>({
      {"created", MemberState::kAlive, 5, "created"},
      {"created", MemberState::kAlive, 500,
       "created"},  // alive, and only cut off from the database
      {"created", MemberState::kSuspect, 5, "created"},
      {"created", MemberState::kUnreachable, 5, "missing"},
      {"created", MemberState::kDead, 5, "missing"},
      {"created", MemberState::kLeft, 5, "stopped"},
      {"created", std::nullopt, 5, "created"},
      {"created", std::nullopt, 31, "missing"},
      {"stopping", MemberState::kAlive, 5, "stopping"},
      {"stopping", MemberState::kLeft, 5, "stopped"},
      {"stopping", MemberState::kDead, 5, "missing"},  // it died while it was stopping
      {"stopped", MemberState::kDead, 500, "stopped"},
      {"error", MemberState::kAlive, 5, "error"},
  }));
  ClusterView view;
  if (example.member) {
    MemberView member;
    member.name = NodeId("n1");
    member.state = *example.member;
    view.members = {member};
  }
  NodeRecord node = Row("n1", example.row, example.silent_for);
  CorrectState(node, view);
  CAPTURE(example.row, example.silent_for);
  CHECK(node.state == example.shown);
}

TEST_CASE("ClusterView: one node cleans up for all") {
  const auto member = [](const char* name, MemberState state) {
    MemberView view;
    view.name = NodeId(name);
    view.state = state;
    return view;
  };
  ClusterView view;
  CHECK(Housekeeper(view) == nullptr);
  view.members = {member("a", MemberState::kDead), member("b", MemberState::kAlive),
                  member("c", MemberState::kAlive)};
  CHECK(Housekeeper(view)->name == NodeId("b"));
  view.role.holder = NodeId("c");  // It serves the networks.
  CHECK(Housekeeper(view)->name == NodeId("c"));
  view.members[2].state = MemberState::kLeft;
  CHECK(Housekeeper(view)->name == NodeId("b"));
}

TEST_CASE("ClusterView: Find() returns the member with exactly that name") {
  ClusterView view;
  for (const char* name : {"a", "b", "d"}) {
    view.members.emplace_back();
    view.members.back().name = NodeId(name);
  }
  CHECK(view.Find(NodeId("b")) == &view.members[1]);
  CHECK(view.Find(NodeId("c")) == nullptr);
  CHECK(view.Find(NodeId("e")) == nullptr);
}

TEST_CASE("Cluster: saved peers are read back, and invalid lines are skipped") {
  const auto peers =
      ParsePeers("192.0.2.1:13002\nnonsense\n192.0.2.2:0\n1.2.3:4\n\n10.0.0.1:65535");
  REQUIRE(peers.size() == 2);
  CHECK(ToString(IpAddress{peers[0].ip}) == "192.0.2.1");
  CHECK(peers[0].port == 13002);
  CHECK(peers[1].port == 65535);
}

TEST_CASE("RoleKeeper: the role's memory survives a restart, and a damaged one is ignored") {
  std::string folder = "/tmp/sf-role.XXXXXX";
  REQUIRE(::mkdtemp(folder.data()) != nullptr);
  const std::filesystem::path path = std::filesystem::path(folder) / "role.json";
  CHECK(ReadRoleMemory(path) == gossip::Tenure());
  REQUIRE(WriteRoleMemory(path, {7, NodeId("n2")}));
  CHECK(ReadRoleMemory(path) == gossip::Tenure{7, NodeId("n2")});
  REQUIRE(
      WriteWhole(path, "{\"term\": -1, \"holder\": 3}", Readable::kByOwner, Durability::kLasting));
  CHECK(ReadRoleMemory(path) == gossip::Tenure());
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace sf
