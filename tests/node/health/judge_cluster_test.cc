// SPDX-License-Identifier: Apache-2.0
#include "node/health/judge_cluster.h"

#include <string>
#include <vector>

#include "node/health/conditions.h"
#include "tests/catch.h"

namespace sf::health {
namespace {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

/// Three healthy nodes, of which n1 is the network node.
struct JudgedCluster {
  store::Picture rows;
  ClusterView members;
  Reports reports;
  bool rows_are_stale = false;

  JudgedCluster() {
    for (const char* const name : {"n1", "n2", "n3"}) {
      rows.nodes.emplace_back().name = NodeId(name);
      members.members.emplace_back().name = NodeId(name);
      reports[NodeId(name)] = Report();
    }
    members.role.holder = NodeId("n1");
  }
  Report& ReportOf(const char* node) { return reports.at(NodeId(node)).value(); }
  Alerts Found() const { return JudgeCluster({rows, rows_are_stale, members, reports}, false); }
  Summary Judge() const { return Summarize(Found(), Audience::kOperator); }
  Lines Problems() const {
    Lines lines;
    for (const ProblemView& problem : Judge().problems) {
      for (const std::string& cause : problem.causes) lines.push_back(problem.name + ": " + cause);
    }
    return lines;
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
  const Report slowed{{.problems = {{"ApiSlow", "slow"}}, .lossy_peers = {"n1"}}};
  cluster.ReportOf("n2") = slowed;
  CHECK(cluster.Judge().problems.at(0).causes.size() == 2);
  cluster.ReportOf("n3") = slowed;
  cluster.reports[NodeId("n1")] = Fail(Code::kTimeout, "no response");
  const auto problems = cluster.Judge().problems;
  REQUIRE(problems.size() == 1);
  CHECK(problems[0].causes == Lines{"n1: packets to or from n2, n3 are being lost"});
}

TEST_CASE("JudgeCluster: a link that drops large packets is not blamed on the service") {
  JudgedCluster cluster;
  cluster.reports[NodeId("n3")] = Fail(Code::kTimeout, "no response");
  cluster.ReportOf("n1").problems = {{"MeshLosesFrames", "small"}};
  cluster.ReportOf("n1").unreached_peers = {"n2"};
  CHECK(cluster.Judge().problems.at(0).name == "NodeDown");
  cluster.ReportOf("n1").unreached_peers = {"n3"};
  CHECK(cluster.Problems() == Lines{"MeshLosesFrames: n1: small"});
  cluster.reports[NodeId("n3")] = Fail(Code::kUnavailable, "connection refused");
  CHECK(cluster.Judge().problems.at(0).name == "NodeDown");
}

TEST_CASE("JudgeCluster: a cause hides its symptoms, but not those of another node") {
  JudgedCluster cluster;
  cluster.ReportOf("n1").problems = {
      {"VirtlogdHung", "hung"}, {"CannotBuild", "no"}, {"NothingReconciled", "no"}};
  cluster.ReportOf("n2").problems = {{"CannotBuild", "no"}};
  cluster.ReportOf("n3").problems = {{"ReplicaDegraded", "slow"}, {"ReplicaDesynced", "slow"}};
  CHECK(cluster.Problems() ==
        Lines{"ReplicaDesynced: n3: slow", "VirtlogdHung: n1: hung", "CannotBuild: n2: no"});
}

TEST_CASE("Hides: a stuck instance is a symptom only of its own node") {
  const Alert stuck{.name = "NoProgress", .subject = "", .cause = "instance a/b", .aspect = "n1"};
  CHECK(Hides(MakeAlert(kVirtlogdHung, "hung", "n1"), stuck));
  CHECK_FALSE(Hides(MakeAlert(kVirtlogdHung, "hung", "n3"), stuck));
}

TEST_CASE("JudgeCluster: an outage of the database is one line, and Docker is not blamed") {
  JudgedCluster cluster;
  cluster.rows_are_stale = true;
  for (const char* const node : {"n1", "n2", "n3"}) {
    cluster.ReportOf(node).problems = {
        {"DatabaseAway", "away"}, {"CannotServeNetworks", "no"}, {"ApiErrors", "503"}};
  }
  CHECK(cluster.Problems() == Lines{"DatabaseAway: the database is unavailable"});
  cluster.ReportOf("n3") = {{.problems = {{"ApiErrors", "500"}}, .figures = {{"database_up", 1}}}};
  CHECK(cluster.Problems().front() == "DatabaseAway: n1, n2: away");
  CHECK(cluster.Problems().back() == "ApiErrors: n3: 500");
}

TEST_CASE("JudgeCluster: each missing replica is one alert") {
  JudgedCluster cluster;
  for (const char* const node : {"n1", "n2", "n3"}) {
    cluster.ReportOf(node).problems = {{"DatabaseCopyMissing", "a and b"}};
    cluster.ReportOf(node).aspects["DatabaseCopyMissing"] = {{"a", "only a"}, {"b", "only b"}};
  }
  CHECK(cluster.Found() == Alerts{{"DatabaseCopyMissing", "", "only a", false, "a"},
                                  {"DatabaseCopyMissing", "", "only b", false, "b"}});
}

TEST_CASE("JudgeCluster: the clocks of the minority are wrong, even if that asks") {
  JudgedCluster cluster;
  cluster.ReportOf("n2").clock = ClockOffset();
  cluster.ReportOf("n3").clock = {-601s, -600s};
  cluster.ReportOf("n3").problems = {{"ApiErrors", "503"}};
  CHECK(cluster.Problems() == Lines{"ClockWrong: the clocks of n2, n3 differ by 600 s"});
  cluster.ReportOf("n1").clock = {-600s, -599s};
  CHECK(cluster.Problems() == Lines{"ClockWrong: n2: clock is 599 s ahead of that of n1"});
}

TEST_CASE("JudgeCluster: a slow response is no wrong clock") {
  JudgedCluster cluster;
  cluster.ReportOf("n1").clock = ClockOffset();
  cluster.ReportOf("n2").clock = {-30s, 0s};
  cluster.ReportOf("n3").clock = {4s, 30s};
  CHECK(cluster.Problems().empty());
}

TEST_CASE("JudgeCluster: a wrong clock does not hide that files lack replicas") {
  JudgedCluster cluster;
  cluster.ReportOf("n1") = {{.problems = {{"BlobsLackCopies", "1"}}}, ClockOffset()};
  cluster.ReportOf("n2").clock = {5s, 5s};
  CHECK(cluster.Problems().back() == "BlobsLackCopies: n1: 1");
}

}  // namespace
}  // namespace sf::health
