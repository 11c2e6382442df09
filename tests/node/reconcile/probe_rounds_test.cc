// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/probe_rounds.h"

#include <set>

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

using Faults = std::map<NodeId, ProbeRounds::Fault>;

/// This node is n1, and node nN has the address N.
struct ProbedCluster {
  explicit ProbedCluster(std::uint32_t count) {
    for (std::uint32_t number = 1; number <= count; ++number) {
      MemberView& member = view.members.emplace_back();
      member.name = NodeId(fmt::format("n{}", number));
      member.self = number == 1;
      member.advert = gossip::Advert();
      member.advert->identity.version = "new";
      member.advert->identity.mesh_ip = number;
    }
  }

  /// Returns how many probes were sent.
  std::size_t Pass(int seconds) {
    std::size_t sent = 0;
    for (int second = 0; second < seconds; ++second) {
      for (const IpAddress peer : rounds.Tick(view)) {
        ++sent;
        if (silent.contains(peer.value)) continue;
        rounds.OnAnswer(peer, false);
        if (!narrow.contains(peer.value)) rounds.OnAnswer(peer, true);
      }
    }
    return sent;
  }

  ClusterView view;
  ProbeRounds rounds;
  std::set<std::uint32_t> silent;
  std::set<std::uint32_t> narrow;
};

TEST_CASE("ProbeRounds: new peers are asked at once, and then one every two seconds") {
  ProbedCluster cluster(6);
  CHECK(cluster.Pass(1) == 5);
  CHECK(cluster.Pass(20) == 10);
  CHECK(cluster.rounds.Faults().empty());
}

TEST_CASE("ProbeRounds: a fault is named within two rounds, and ends with the next answer") {
  ProbedCluster cluster(3);
  cluster.Pass(5);
  cluster.silent = {2};
  cluster.narrow = {3};
  cluster.Pass(3);
  CHECK(cluster.rounds.Faults().empty());
  cluster.Pass(5);
  CHECK(cluster.rounds.Faults() == Faults{{NodeId("n2"), ProbeRounds::Fault::kNoFrames},
                                          {NodeId("n3"), ProbeRounds::Fault::kNoLargeFrames}});
  cluster.silent = cluster.narrow = {};
  cluster.Pass(1);
  CHECK(cluster.rounds.Faults().empty());
}

TEST_CASE("ProbeRounds: repeated losses make a peer lossy, and one outage does not") {
  ProbedCluster cluster(3);
  cluster.Pass(5);
  cluster.silent = {2, 3};
  cluster.Pass(60);
  for (int loss = 1; loss < ProbeRounds::kLosses; ++loss) {
    cluster.silent = {};
    cluster.Pass(9);
    CHECK(cluster.rounds.LossyPeers().empty());
    cluster.silent = {2};
    cluster.Pass(1);
  }
  cluster.silent = {};
  cluster.Pass(2);
  CHECK(cluster.rounds.LossyPeers() == std::vector<std::string>{"n2"});
  cluster.Pass(ProbeRounds::kCleanProbes);
  CHECK(cluster.rounds.LossyPeers().empty());
}

TEST_CASE("ProbeRounds: late answers are no losses") {
  ProbedCluster cluster(2);
  cluster.Pass(5);
  cluster.silent = {2};
  for (int stall = 0; stall < 20; ++stall) {
    for (std::size_t owed = cluster.Pass(3); owed > 0; --owed) {
      cluster.rounds.OnAnswer({2}, false);
      cluster.rounds.OnAnswer({2}, true);
    }
  }
  CHECK(cluster.rounds.LossyPeers().empty());
}

TEST_CASE("ProbeRounds: a peer that gossip doubts is no fault of the mesh") {
  ProbedCluster cluster(2);
  cluster.silent = {2};
  cluster.Pass(20);
  REQUIRE(cluster.rounds.Faults().size() == 1);
  cluster.view.members[1].state = gossip::MemberState::kUnreachable;
  CHECK(cluster.Pass(1) == 0);
  CHECK(cluster.rounds.Faults().empty());
}

}  // namespace
}  // namespace sf::reconcile
