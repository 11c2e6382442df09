// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_cluster.h"

#include <string>
#include <vector>

#include "node/health/conditions.h"
#include "tests/catch.h"

namespace sf::health {
namespace {

using Lines = std::vector<std::string>;

/// Three healthy nodes, of which n1 is the network node.
struct JudgedCluster {
  store::Picture rows;
  ClusterView members;
  Reports reports;

  JudgedCluster() {
    for (const char* const name : {"n1", "n2", "n3"}) {
      rows.nodes.emplace_back().name = NodeId(name);
      members.members.emplace_back().name = NodeId(name);
      reports[NodeId(name)] = HealthView();
    }
    members.role.holder = NodeId("n1");
  }
  HealthView& ReportOf(const char* node) { return reports.at(NodeId(node)).value(); }
  Summary Judge() const {
    return Summarize(JudgeCluster({rows, false, members, reports}, false), Audience::kOperator);
  }
};

TEST_CASE("JudgeCluster: nodes share a line, and a cluster-wide problem names none") {
  JudgedCluster cluster;
  CHECK(cluster.Judge().problems.empty());
  for (const char* const node : {"n1", "n3"})
    cluster.ReportOf(node).problems = {{"BackupLate", "late"}, {"DiskReserve", "full"}};
  const auto problems = cluster.Judge().problems;
  REQUIRE(problems.size() == 2);
  CHECK(problems[0].causes == Lines{"n1, n3: full"});
  CHECK(problems[0].remedy == std::string(kDiskReserve.remedy));
  CHECK(problems[1].causes == Lines{"late"});
}

TEST_CASE("JudgeCluster: a condition of a newer release is shown without a remedy") {
  JudgedCluster cluster;
  cluster.ReportOf("n2").problems = {{"FanFailed", "fan 2 has stopped"}};
  cluster.ReportOf("n2").notices = {{"FanLoud", "fan 1 is loud"}};
  const Summary summary = cluster.Judge();
  REQUIRE(summary.problems.size() == 1);
  CHECK(summary.problems[0].name == "FanFailed");
  CHECK(summary.problems[0].causes == Lines{"n2: fan 2 has stopped"});
  CHECK(summary.problems[0].remedy.empty());
  REQUIRE(summary.notices.size() == 1);
  CHECK(summary.notices[0].name == "FanLoud");
}

TEST_CASE("JudgeCluster: the distance to the database explains slow requests") {
  JudgedCluster cluster;
  cluster.ReportOf("n2").problems = {{"ApiSlow", "slow"}};
  CHECK(cluster.Judge().problems.at(0).name == "ApiSlow");
  cluster.ReportOf("n2").figures["database_round_trip_seconds"] = 0.02;
  CHECK(cluster.Judge().problems.at(0).name == "DatabaseFar");
}

TEST_CASE("JudgeCluster: packet loss is blamed on the node that all lossy pairs share") {
  JudgedCluster cluster;
  const HealthView slowed{.problems = {{"ApiSlow", "slow"}}, .lossy_peers = {"n1"}};
  cluster.ReportOf("n2") = slowed;
  CHECK(cluster.Judge().problems.at(0).causes.size() == 2);
  cluster.ReportOf("n3") = slowed;
  cluster.reports[NodeId("n1")] = Fail(Code::kTimeout, "no response");
  const auto problems = cluster.Judge().problems;
  REQUIRE(problems.size() == 1);
  CHECK(problems[0].causes == Lines{"n1: packets to or from n2, n3 are being lost"});
}

}  // namespace
}  // namespace sf::health
