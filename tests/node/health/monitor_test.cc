// SPDX-License-Identifier: Apache-2.0
#include "node/health/monitor.h"

#include <set>
#include <string>

#include "node/health/conditions.h"
#include "tests/catch.h"

namespace sf::health {
namespace {

using namespace std::chrono_literals;

using Catch::Matchers::Contains;
using Names = std::set<std::string>;

/// Models a node without problems, whose values a test changes.
struct WatchedNode {
  Values values;
  Monitor monitor{[this] { return values; }};
  Monitor::Clock::time_point now = Monitor::Clock::now();

  WatchedNode() {
    values.database = {.up = true, .writable = true, .hosts = 1};
    values.networks.capable = true;
    monitor.TakeSample(now);
  }
  Names ProblemsAfter(std::chrono::seconds time) {
    Names names;
    const auto report = monitor.Report(now += time);
    for (const auto& problem : report.problems) names.insert(problem.first);
    monitor.TakeSample(now);
    return names;
  }
};

TEST_CASE("Monitor: finds problems in how values change, and forgets them") {
  WatchedNode node;
  node.values.networks.dnsmasq_restarts = 3;
  node.values.calls = {.all = 10, .failed = 6, .timed = 10, .slow = 6};
  CHECK(node.ProblemsAfter(1s).empty());
  node.values.networks.dnsmasq_restarts = 4;
  node.values.calls = {.all = 11, .failed = 7, .timed = 11, .slow = 7};
  CHECK(node.ProblemsAfter(40s) ==
        Names{"ApiErrors", "ApiSlow", "DnsmasqRestarts", "NothingReconciled"});
  ++node.values.passes;
  CHECK(node.ProblemsAfter(1000s).empty());
}

TEST_CASE("Monitor: failures stop being a problem a minute after the last one") {
  WatchedNode node;
  node.values.networks.dnsmasq_restarts = 9;
  node.values.calls = {.all = 99, .failed = 99, .timed = 99, .slow = 99};
  CHECK(node.ProblemsAfter(20s) == Names{"ApiErrors", "ApiSlow", "DnsmasqRestarts"});
  ++node.values.passes;
  CHECK(node.ProblemsAfter(60s).empty());
}

TEST_CASE("Monitor: lasting slowness is a notice, and no problem") {
  WatchedNode node;
  const auto notices_after = [&](std::chrono::seconds time) {
    ++node.values.passes;
    CHECK(node.ProblemsAfter(time).empty());
    CHECK(node.monitor.Report(node.now).notices.empty());
    return node.monitor.FullReport(node.now).notices;
  };
  Values::Host& host = node.values.host;
  host = {.cpus = 2, .load = 43, .runnable_threads = 43, .cpu_wait = 1s, .write_latency = 3s};
  CHECK(notices_after(60s).empty());
  node.values.calls = {.all = 99, .timed = 99, .slow = 99};
  auto notices = notices_after(60s);
  CHECK(notices["Overloaded"] == "overloaded (load 43 on 2 CPUs)");
  CHECK(notices["DiskSlow"] == "slow disk (a small write takes 3.0 s)");
  host.runnable_threads = 1;
  host.write_latency = 5ms;
  CHECK(notices_after(60s).empty());
  host.cpu_wait += 30s;
  CHECK_THAT(notices_after(60s)["Overloaded"], Contains("waits for a CPU 50% of the time"));
  CHECK(notices_after(60s).empty());
}

TEST_CASE("Monitor: only the full report has details, and a cause hides its symptoms") {
  WatchedNode node;
  node.values.findings = {{&kJobStalled, "a job fails", "ann/box"}};
  CHECK(node.monitor.Report(node.now).problems["JobStalled"] == "a job fails");
  CHECK(node.monitor.FullReport(node.now).problems["JobStalled"] == "a job fails; ann/box");
  node.values.host = {.open_files = 1020, .max_files = 1024};
  CHECK(node.ProblemsAfter(1s) == Names{"OutOfDescriptors"});
}

TEST_CASE("Monitor: Docker and the backup are not blamed for a slow disk or for descriptors") {
  WatchedNode node;
  node.values.networks.capable = false;
  node.values.findings = {{&kBackupMissing, "it hangs"}, {&kCannotBuild, "it cannot build"}};
  node.values.host.write_latency = 3s;
  const Names all = {"BackupMissing", "CannotBuild", "CannotServeNetworks", "NothingReconciled"};
  CHECK(node.ProblemsAfter(60s) == all);
  CHECK(node.monitor.FullReport(node.now).problems["BackupMissing"] == "it hangs");
  CHECK(node.ProblemsAfter(60s) == all);
  CHECK(node.monitor.FullReport(node.now).problems["BackupMissing"] ==
        "it hangs; the slow disk may be the cause");
  node.values.host = {.open_files = 1024, .max_files = 1024};
  CHECK(node.ProblemsAfter(1s) == Names{"NothingReconciled", "OutOfDescriptors"});
  CHECK_THAT(node.monitor.FullReport(node.now).problems["NothingReconciled"],
             Contains("the open file limit may be the cause"));
  node.values.database.writable = false;
  CHECK_THAT(node.monitor.FullReport(node.now).problems["DatabaseAway"],
             Contains("open file limit"));
}

TEST_CASE("Monitor: a long round trip is a problem only if it lasts") {
  WatchedNode node;
  node.values.database.round_trip = 80ms;
  ++node.values.passes;
  CHECK(node.ProblemsAfter(40s).empty());
  ++node.values.passes;
  CHECK(node.ProblemsAfter(40s) == Names{"DatabaseFar"});
}

TEST_CASE("Monitor: a value that is unknown is no problem") {
  WatchedNode node;
  node.values.host.storage_reserve_bytes = 100;
  CHECK(node.ProblemsAfter(1s).empty());
  CHECK(node.monitor.Report().figures["storage_free_bytes"].is_null());
  node.values.host.storage_free_bytes = 99;
  node.values.certificate_expires = std::chrono::system_clock::now() + std::chrono::days(13);
  CHECK(node.ProblemsAfter(1s) == Names{"CertificateExpires", "DiskReserve"});
  CHECK(node.monitor.Report().problems["CertificateExpires"] ==
        "the node certificate expires in 13 days");
}

}  // namespace
}  // namespace sf::health
