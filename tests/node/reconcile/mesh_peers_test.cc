// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/mesh_peers.h"

#include "tests/catch.h"

namespace {

using namespace sf;
using gossip::MemberState;
using reconcile::ChoosePeers;

IpAddress NodeIp(std::uint32_t last) { return {0x0a000000 + last}; }

MemberView Member(const char* name, std::uint32_t last, MemberState state) {
  MemberView member;
  member.name = NodeId(name);
  member.address = {NodeIp(last).value, 13002};
  member.state = state;
  return member;
}

NodeRecord NodeRow(const char* name, std::uint32_t last, double silent_for) {
  NodeRecord row;
  row.name = NodeId(name);
  row.ip = ToString(NodeIp(last));
  row.silent_for = silent_for;
  return row;
}

ClusterView View(std::vector<MemberView> others) {
  ClusterView view;
  view.members = std::move(others);
  MemberView self = Member("self", 1, MemberState::kAlive);
  self.self = true;
  view.members.push_back(self);  // "self" is behind "a" to "e".
  return view;
}

}  // namespace

TEST_CASE("ChoosePeers: all other nodes are peers, also suspected ones", "[mesh]") {
  const auto view =
      View({Member("a", 2, MemberState::kAlive), Member("b", 3, MemberState::kSuspect),
            Member("c", 4, MemberState::kUnreachable)});
  const std::vector<NodeRecord> rows = {NodeRow("self", 1, 0)};
  CHECK(ChoosePeers(view, &rows, {}) == std::set{NodeIp(2), NodeIp(3), NodeIp(4)});
  CHECK(ChoosePeers(view, nullptr, {NodeIp(1)}) == std::set{NodeIp(2), NodeIp(3), NodeIp(4)});
}

TEST_CASE("ChoosePeers: a network node stays a peer while it restarts", "[mesh]") {
  auto view = View({Member("a", 2, MemberState::kLeft), Member("b", 3, MemberState::kLeft)});
  view.role.holder = NodeId("b");
  const std::vector<NodeRecord> rows = {NodeRow("a", 2, 0), NodeRow("b", 3, 0)};
  CHECK(ChoosePeers(view, &rows, {}) == std::set<IpAddress>{NodeIp(3)});
}

TEST_CASE("ChoosePeers: a stopped node stays a peer while it has instances", "[mesh]") {
  const auto left = View({Member("a", 2, MemberState::kLeft)});
  for (const ClusterView& view : {left, View({}), View({Member("a", 2, MemberState::kDead)})}) {
    std::vector<NodeRecord> rows = {NodeRow("a", 2, 1000)};
    rows[0].state = "stopped";
    CHECK(ChoosePeers(view, &rows, {NodeIp(2)}).empty());
    rows[0].used.cpus = 1;
    CHECK(ChoosePeers(view, &rows, {}) == std::set{NodeIp(2)});
  }
  // Gossip reports that it has left before its row does.
  std::vector<NodeRecord> rows = {NodeRow("a", 2, 0)};
  CHECK(ChoosePeers(left, &rows, {NodeIp(2)}).empty());
  rows[0].used.cpus = 1;
  CHECK(ChoosePeers(left, &rows, {}) == std::set{NodeIp(2)});
  // Deleted, or not to be asked about.
  CHECK(ChoosePeers(left, &(rows = {}), {NodeIp(2)}).empty());
  CHECK(ChoosePeers(left, nullptr, {}) == std::set{NodeIp(2)});
}

TEST_CASE("ChoosePeers: a node is dead only if it is silent in gossip and in the database",
          "[mesh]") {
  const auto view = View({Member("a", 2, MemberState::kDead)});
  const std::vector<NodeRecord> beating = {NodeRow("a", 2, 29)};
  const std::vector<NodeRecord> silent = {NodeRow("a", 2, 31)};
  const std::vector<NodeRecord> deleted;
  CHECK(ChoosePeers(view, &beating, {}) == std::set{NodeIp(2)});
  CHECK(ChoosePeers(view, &silent, {NodeIp(2)}).empty());
  // Only its daemon may have died.
  std::vector<NodeRecord> with_guests = silent;
  with_guests[0].used.cpus = 1;
  CHECK(ChoosePeers(view, &with_guests, {}) == std::set{NodeIp(2)});
  CHECK(ChoosePeers(view, &deleted, {NodeIp(2)}).empty());
  CHECK(ChoosePeers(view, nullptr, {NodeIp(2)}).empty());
}

TEST_CASE("ChoosePeers: a node that has just started gets its peers from their rows", "[mesh]") {
  std::vector<NodeRecord> rows = {NodeRow("a", 2, 5), NodeRow("b", 3, 31), NodeRow("self", 1, 0)};
  rows.push_back(NodeRow("c", 4, 0));
  rows.back().state = "stopped";
  rows.push_back(NodeRow("e", 6, 0));
  rows.back().ip = "nonsense";
  CHECK(ChoosePeers(View({}), &rows, {NodeIp(3), NodeIp(4)}) == std::set{NodeIp(2)});
}

TEST_CASE("ChoosePeers: without the database, present peers that gossip does not know stay",
          "[mesh]") {
  const auto view = View({Member("a", 2, MemberState::kAlive), Member("b", 3, MemberState::kDead)});
  CHECK(ChoosePeers(view, nullptr, {NodeIp(1), NodeIp(3), NodeIp(7)}) ==
        std::set{NodeIp(2), NodeIp(7)});
}

TEST_CASE("ChoosePeers: uses the mesh address that a node announces", "[mesh]") {
  auto member = Member("a", 2, MemberState::kAlive);
  member.advert.emplace().identity.mesh_ip = NodeIp(99).value;
  CHECK(ChoosePeers(View({member}), nullptr, {}) == std::set{NodeIp(99)});
}

TEST_CASE("ChoosePeers: a node that came back under another name has one entry", "[mesh]") {
  const auto view = View({Member("a", 2, MemberState::kLeft), Member("b", 2, MemberState::kAlive)});
  CHECK(ChoosePeers(view, nullptr, {NodeIp(2)}) == std::set{NodeIp(2)});
}

TEST_CASE("HasGonePeer: true only for a dead node that still gets frames", "[mesh]") {
  using reconcile::HasGonePeer;
  const auto view = View({Member("a", 2, MemberState::kDead), Member("b", 3, MemberState::kAlive)});
  CHECK(HasGonePeer(view, {NodeIp(2), NodeIp(3)}));
  CHECK_FALSE(HasGonePeer(view, {NodeIp(3)}));
  CHECK_FALSE(HasGonePeer(View({Member("a", 2, MemberState::kUnreachable)}), {NodeIp(2)}));
}
