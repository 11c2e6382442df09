// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/copy_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

using BlobIds = std::vector<BlobId>;

/// A cluster that can return the plan of each node, and execute it.
struct Cluster {
  std::vector<CopyNode> nodes;
  std::vector<BlobCopies> blobs;
  std::size_t copies = 2;

  explicit Cluster(int count) {
    for (int i = 0; i < count; ++i) nodes.push_back({NodeId(fmt::format("n{}", i)), true, 100});
  }
  static NodeId N(int i) { return NodeId(fmt::format("n{}", i)); }

  void Add(const char* blob, std::set<NodeId> holders, std::int64_t bytes = 1) {
    blobs.push_back({BlobId(blob), bytes, std::move(holders)});
  }
  /// Adds `count` blobs, each on one node.
  void AddMany(int count) {
    for (int i = 0; i < count; ++i) {
      blobs.push_back({BlobId(fmt::format("blob-{}", i)),
                       1,
                       {nodes[static_cast<std::size_t>(i) % nodes.size()].name}});
    }
  }
  CopyPlan Plan(const NodeId& self) const { return PlanCopies({blobs, nodes, self, copies}); }
  CopyPlan Plan(int self) const { return Plan(N(self)); }

  /// The nodes that copy each blob, according to their own plans.
  std::map<BlobId, std::set<NodeId>> Takers() const {
    std::map<BlobId, std::set<NodeId>> takers;
    for (const CopyNode& node : nodes) {
      if (!node.up) continue;
      for (const BlobId& blob : Plan(node.name).to_copy) takers[blob].insert(node.name);
    }
    return takers;
  }
  void CopyAll() {
    const auto takers = Takers();
    for (BlobCopies& blob : blobs) {
      const auto found = takers.find(blob.blob);
      if (found != takers.end()) blob.holders.insert(found->second.begin(), found->second.end());
    }
  }
  std::size_t TooFew() const { return Plan(nodes.front().name).too_few.size(); }
};

TEST_CASE("PlanCopies: a file that only drained nodes have gets one copy on another node") {
  Cluster cluster(5);
  for (const std::size_t i : {0U, 1U, 2U}) cluster.nodes[i].drained = true;
  cluster.Add("stranded", {Cluster::N(0), Cluster::N(1)});
  cluster.Add("safe", {Cluster::N(0), Cluster::N(3)});
  CHECK(cluster.TooFew() == 1);
  CHECK(cluster.Plan(2).to_copy.empty());
  cluster.CopyAll();
  CHECK(cluster.blobs[0].holders.size() == 3);
  CHECK(cluster.blobs[1].holders.size() == 2);
  CHECK(cluster.TooFew() == 0);
  for (const int taker : {3, 4}) CHECK(cluster.Plan(taker).may_drop.empty());
}

TEST_CASE("PlanCopies: a drained node does not rely on a stopped one") {
  Cluster cluster(3);
  cluster.nodes[0].drained = true;
  cluster.nodes[1].up = false;
  cluster.Add("a", {Cluster::N(0), Cluster::N(1)});
  CHECK(cluster.Plan(2).to_copy == BlobIds{BlobId("a")});
}

TEST_CASE("PlanCopies: each blob gets exactly its missing copies") {
  const std::size_t copies = GENERATE(1U, 2U, 3U, 9U);
  Cluster cluster(5);
  cluster.copies = copies;
  cluster.AddMany(200);
  const std::size_t possible = std::min<std::size_t>(copies, 5);
  CHECK(cluster.TooFew() == (copies == 1 ? 0 : 200));
  for (const auto& [blob, takers] : cluster.Takers()) CHECK(takers.size() == possible - 1);
  cluster.CopyAll();
  for (const BlobCopies& blob : cluster.blobs) CHECK(blob.holders.size() == possible);
  CHECK(cluster.Takers().empty());
  CHECK(cluster.TooFew() == 0);
}

TEST_CASE("PlanCopies: copies are spread over the nodes") {
  Cluster cluster(5);
  for (int i = 0; i < 1000; ++i) cluster.Add(fmt::format("b{}", i).c_str(), {Cluster::N(0)});
  for (int i = 1; i < 5; ++i) {
    const auto share = cluster.Plan(i).to_copy.size();
    CAPTURE(i, share);
    CHECK((share > 200 && share < 300));
  }
}

TEST_CASE("PlanCopies: the holder of a blob knows which nodes copy it") {
  Cluster cluster(4);
  cluster.Add("b", {Cluster::N(0)});
  const auto takers = cluster.Takers();
  CHECK(cluster.Plan(0).others == takers.at(BlobId("b")));
  for (int i = 1; i < 4; ++i) CHECK(cluster.Plan(i).others.empty());
}

TEST_CASE("PlanCopies: all nodes replace the copies of a lost node, and nothing else is copied") {
  Cluster cluster(6);
  cluster.AddMany(300);
  cluster.CopyAll();
  const NodeId lost = cluster.nodes.back().name;
  cluster.nodes.pop_back();
  const auto takers = cluster.Takers();
  std::set<NodeId> busy;
  for (const BlobCopies& blob : cluster.blobs) {
    CHECK(takers.contains(blob.blob) == blob.holders.contains(lost));
  }
  for (const auto& [blob, nodes] : takers) {
    CHECK(nodes.size() == 1);
    busy.insert(nodes.begin(), nodes.end());
  }
  CHECK(busy.size() == 5);
  cluster.CopyAll();
  CHECK(cluster.TooFew() == 0);

  // The node is back with its files, so there are surplus copies, but two of each blob are still
  // wanted.
  cluster.nodes.push_back({lost, true, 100});
  CHECK(cluster.Takers().empty());
}

TEST_CASE("PlanCopies: a node that is away causes no copies, and makes none") {
  Cluster cluster(3);
  cluster.AddMany(50);
  cluster.CopyAll();
  cluster.nodes[1].up = false;
  CHECK(cluster.Takers().empty());
  CHECK(cluster.TooFew() == 0);
  cluster.Add("only-there", {Cluster::N(1)});
  cluster.Add("nowhere", {});
  CHECK(cluster.Takers().empty());
  CHECK(cluster.Plan(0).out_of_reach == 2);
}

TEST_CASE("PlanCopies: a new node does not take over copies in progress") {
  Cluster cluster(2);
  cluster.AddMany(100);
  for (BlobCopies& blob : cluster.blobs) blob.coming = {Cluster::N(0), Cluster::N(1)};
  for (int i = 2; i < 5; ++i) cluster.nodes.push_back({Cluster::N(i), true, 100});
  CHECK(cluster.Takers().empty());
  // Unless the node that was copying is gone.
  cluster.nodes[1].up = false;
  CHECK_FALSE(cluster.Takers().empty());
}

TEST_CASE(
    "PlanCopies: nodes without room are skipped, and blobs without any such node are counted") {
  Cluster cluster(3);
  cluster.Add("large", {Cluster::N(0)}, 50);
  const NodeId first = *cluster.Takers().at(BlobId("large")).begin();
  const auto node = std::ranges::find(cluster.nodes, first, &CopyNode::name);
  node->room_bytes = 49;
  const auto takers = cluster.Takers().at(BlobId("large"));
  CHECK(takers.size() == 1);
  CHECK_FALSE(takers.contains(first));
  CHECK(cluster.Plan(0).without_room == 0);
  for (CopyNode& other : cluster.nodes) other.room_bytes = 49;
  CHECK(cluster.Takers().empty());
  CHECK(cluster.Plan(0).without_room == 1);
  CHECK(cluster.TooFew() == 1);
}

TEST_CASE("PlanCopies: a file is surplus only if enough other running nodes have it") {
  Cluster cluster(4);
  cluster.Add("one", {Cluster::N(0)});
  cluster.Add("two", {Cluster::N(0), Cluster::N(1)});
  cluster.Add("short", {Cluster::N(0), Cluster::N(1), Cluster::N(2)}, 1);
  cluster.Add("long", {Cluster::N(0), Cluster::N(1), Cluster::N(2), Cluster::N(3)}, 9);
  cluster.Add("elsewhere", {Cluster::N(1), Cluster::N(2), Cluster::N(3)});
  cluster.Add("lost", {Cluster::N(0), Cluster::N(1), NodeId("lost")});
  cluster.Add("coming", {Cluster::N(0), Cluster::N(1)});
  cluster.blobs.back().coming = {Cluster::N(2)};
  CHECK(cluster.Plan(0).may_drop == BlobIds{BlobId("long"), BlobId("short")});
  cluster.nodes[1].up = false;
  CHECK(cluster.Plan(0).may_drop == BlobIds{BlobId("long")});
  cluster.nodes[2].up = false;
  CHECK(cluster.Plan(0).may_drop.empty());
}

TEST_CASE("PlanCopies: blobs with the fewest copies come first") {
  Cluster cluster(4);
  cluster.copies = 3;
  cluster.Add("a-two", {Cluster::N(0), Cluster::N(1)});
  cluster.Add("b-one", {Cluster::N(0)});
  cluster.nodes[3].up = false;  // of the one that is left, both
  CHECK(cluster.Plan(2).to_copy == BlobIds{BlobId("b-one"), BlobId("a-two")});
}

TEST_CASE("PlanCopies: a single node needs no copies") {
  Cluster cluster(1);
  cluster.AddMany(3);
  CHECK(cluster.Plan(0).to_copy.empty());
  CHECK(cluster.TooFew() == 0);
  CHECK(cluster.Plan(NodeId("unknown")).to_copy.empty());
}

}  // namespace
}  // namespace sf::reconcile
