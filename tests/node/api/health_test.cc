// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/health.h"

#include <fmt/format.h>

#include <fstream>
#include <map>
#include <regex>
#include <set>

#include "node/api/routes/conditions.h"
#include "tests/catch.h"
#include "tests/paths.h"

namespace sf::api {
namespace {

using namespace std::chrono_literals;

using Catch::Matchers::Contains;
using Names = std::set<std::string>;

/// Returns the expression of each alert of alerts.yml, by the alert's name.
std::map<std::string, std::string> ReadAlerts() {
  std::ifstream file(std::string(test::SourceFolder()) + "/node/package/monitoring/alerts.yml");
  const std::regex alert(R"(alert: ShakenFist(\w+))"), after_expression(R"(^ *(for|labels):)");
  std::map<std::string, std::string> alerts;
  std::string* expression = nullptr;
  for (std::string line; std::getline(file, line);) {
    if (std::smatch name; std::regex_search(line, name, alert)) {
      expression = &alerts[name[1]];
    } else if (std::regex_search(line, after_expression)) {
      expression = nullptr;
    } else if (expression != nullptr) {
      *expression += line + "\n";
    }
  }
  return alerts;
}

/// Returns the first group of each match of `pattern`.
Names Captures(const std::string& text, const char* pattern) {
  const std::regex regex(pattern);
  return {std::sregex_token_iterator(text.begin(), text.end(), regex, 1), {}};
}

/// Models a node without problems, whose values a test changes.
struct WatchedNode {
  HealthValues values;
  Health health{[this] { return values; }};
  Health::Clock::time_point now = Health::Clock::now();

  WatchedNode() {
    values.database = {.up = true, .writable = true, .hosts = 1};
    values.networks.capable = true;
    health.Sample(now);
  }
  Names ProblemsAfter(std::chrono::seconds time) {
    Names names;
    const auto report = health.Report(now += time);
    for (const auto& problem : report.problems) names.insert(problem.first);
    health.Sample(now);
    return names;
  }
};

TEST_CASE("Conditions: they are the alerts of alerts.yml") {
  Names alerts, conditions;
  for (const auto& [name, expression] : ReadAlerts()) alerts.insert(name);
  for (const Condition& condition : Conditions()) conditions.emplace(condition.name);
  CHECK(conditions == alerts);
}

TEST_CASE("Conditions: they have the thresholds of alerts.yml") {
  const auto alerts = ReadAlerts();
  const auto limits = [&](const char* name) { return Captures(alerts.at(name), "[<>] ([0-9.]+)"); };
  const auto windows = [&](const char* name) { return Captures(alerts.at(name), R"(\[(\w+)\])"); };
  const auto text = [](auto number) { return fmt::format("{:g}", static_cast<double>(number)); };
  CHECK(limits("DnsmasqRestarts") == Names{text(thresholds::kDnsmasqRestarts)});
  CHECK(windows("DnsmasqRestarts") == Names{text(thresholds::kRestartWindow.count()) + "m"});
  const double per_second = static_cast<double>(thresholds::kBadCalls) /
                            std::chrono::duration<double>(thresholds::kCallWindow).count();
  CHECK(limits("ApiErrors") == Names{text(per_second), text(thresholds::kBadCallShare)});
  CHECK(limits("ApiSlow") == Names{text(thresholds::kSlowCallSeconds)});
  CHECK_THAT(alerts.at("ApiSlow"),
             Contains("quantile(" + text(1 - thresholds::kBadCallShare) + ","));
  for (const char* const name : {"ApiErrors", "ApiSlow"})
    CHECK(windows(name) == Names{text(thresholds::kCallWindow.count()) + "m"});
  CHECK(limits("DatabaseFar") == Names{text(thresholds::kLongestRoundTrip.count())});
  CHECK(limits("NearlyFull") == Names{text(thresholds::kFullPercent / 100.0)});
  CHECK_THAT(alerts.at("CertificateExpires"),
             Contains("< " + text(thresholds::kCertificateLeft.count()) + " * 86400\n"));
  for (const char* const name :
       {"NetworksNotServed", "BlobsOutOfReach", "FilesSetAside", "BackupMissing", "GuestsEmulated"})
    CHECK(limits(name) == Names{"0"});
}

TEST_CASE("CountCalls: a full cluster is no failure, and a transfer is not slow") {
  ByLabels<Count> answers;
  answers[{{"status", "200"}}] = 1;
  answers[{{"route", "/instances"}, {"status", "503"}}] = 10;
  answers[{{"status", "507"}}] = 100;
  ByLabels<Durations> took;
  for (const auto time : {1ms, 1000ms, 1001ms, 60'000ms}) {
    took[{{"route", "/instances"}}].Observe(time);
    took[{{"route", "/upload/{uuid}"}}].Observe(time);
  }
  const CallTotals calls = CountCalls(answers, took);
  CHECK(calls.all == 111);
  CHECK(calls.failed == 10);
  CHECK(calls.timed == 4);
  CHECK(calls.slow == 2);
}

TEST_CASE("Health: finds problems in how values change, and forgets them") {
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

TEST_CASE("CountCalls: a guest that is not ready, or hangs, is no fault of the node") {
  ByLabels<Count> answers;
  ByLabels<Durations> took;
  for (const char* route : {"/groups/{ref}/take", "/streams/{ticket}", "/instances/{ref}/pause",
                            "/instances/{ref}/screenshot", "/instances/{ref}/vdiconsolehelper"}) {
    answers[{{"route", route}, {"status", "503"}}] = 10;
    answers[{{"route", route}, {"status", "500"}}] = 1;
    took[{{"route", route}}].Observe(15s);
  }
  CHECK(CountCalls(answers, took).failed == 5);
  CHECK(CountCalls(answers, took).slow == 0);
}

TEST_CASE("Health: failures stop being a problem a minute after the last one") {
  WatchedNode node;
  node.values.networks.dnsmasq_restarts = 9;
  node.values.calls = {.all = 99, .failed = 99, .timed = 99, .slow = 99};
  CHECK(node.ProblemsAfter(20s) == Names{"ApiErrors", "ApiSlow", "DnsmasqRestarts"});
  ++node.values.passes;
  CHECK(node.ProblemsAfter(60s).empty());
}

TEST_CASE("Health: lasting slowness is a notice, and no problem") {
  WatchedNode node;
  const auto notices_after = [&](std::chrono::seconds time) {
    ++node.values.passes;
    CHECK(node.ProblemsAfter(time).empty());
    CHECK(node.health.Report(node.now).notices.empty());
    return node.health.FullReport(node.now).notices;
  };
  HealthValues::Host& host = node.values.host;
  host = {.cpus = 2, .load = 43, .runnable_threads = 43, .cpu_wait = 1s, .write_latency = 3s};
  CHECK(notices_after(60s).empty());
  node.values.calls = {.all = 99, .timed = 99, .slow = 99};
  auto notices = notices_after(60s);
  CHECK(notices["Overloaded"] == "it is overloaded, with a load of 43 on 2 CPUs");
  CHECK(notices["DiskSlow"] == "a small write to its disk takes 3.0 s");
  host.runnable_threads = 1;
  host.write_latency = 5ms;
  CHECK(notices_after(60s).empty());
  host.cpu_wait += 30s;
  CHECK_THAT(notices_after(60s)["Overloaded"], Contains("waits for a CPU 50 % of the time"));
  CHECK(notices_after(60s).empty());
}

TEST_CASE("Health: only the full report has details, and a cause hides its symptoms") {
  WatchedNode node;
  node.values.findings = {{"JobStalled", "a job fails", "ann/box"}};
  CHECK(node.health.Report(node.now).problems["JobStalled"] == "a job fails");
  CHECK(node.health.FullReport(node.now).problems["JobStalled"] == "a job fails; ann/box");
  node.values.host = {.open_files = 1020, .max_files = 1024};
  CHECK(node.ProblemsAfter(1s) == Names{"OutOfDescriptors"});
}

TEST_CASE("Health: Docker and the backup are not blamed for a slow disk or for descriptors") {
  WatchedNode node;
  node.values.networks.capable = false;
  node.values.findings = {{"BackupMissing", "it hangs"}, {"CannotBuild", "it cannot build"}};
  node.values.host.write_latency = 3s;
  const Names all = {"BackupMissing", "CannotBuild", "CannotServeNetworks", "NothingReconciled"};
  CHECK(node.ProblemsAfter(60s) == all);
  CHECK(node.health.FullReport(node.now).problems["BackupMissing"] == "it hangs");
  CHECK(node.ProblemsAfter(60s) == all);
  CHECK(node.health.FullReport(node.now).problems["BackupMissing"] ==
        "it hangs; its slow disk may be the cause");
  node.values.host = {.open_files = 1024, .max_files = 1024};
  CHECK(node.ProblemsAfter(1s) == Names{"NothingReconciled", "OutOfDescriptors"});
  CHECK_THAT(node.health.FullReport(node.now).problems["NothingReconciled"],
             Contains("its limit of open files may be the cause"));
  node.values.database.writable = false;
  CHECK_THAT(node.health.FullReport(node.now).problems["DatabaseAway"], Contains("open files"));
}

TEST_CASE("Health: a long round trip is a problem only if it lasts") {
  WatchedNode node;
  node.values.database.round_trip = 80ms;
  ++node.values.passes;
  CHECK(node.ProblemsAfter(40s).empty());
  ++node.values.passes;
  CHECK(node.ProblemsAfter(40s) == Names{"DatabaseFar"});
}

TEST_CASE("Health: a value that is unknown is no problem") {
  WatchedNode node;
  node.values.host.storage_reserve_bytes = 100;
  CHECK(node.ProblemsAfter(1s).empty());
  CHECK(node.health.Report().figures["storage_free_bytes"].is_null());
  node.values.host.storage_free_bytes = 99;
  node.values.certificate_expires = std::chrono::system_clock::now() + std::chrono::days(13);
  CHECK(node.ProblemsAfter(1s) == Names{"CertificateExpires", "DiskReserve"});
  CHECK(node.health.Report().problems["CertificateExpires"] ==
        "its certificate expires in 13 days");
}

}  // namespace
}  // namespace sf::api
