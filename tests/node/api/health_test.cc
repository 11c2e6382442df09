// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/health.h"

#include <fstream>
#include <regex>
#include <set>

#include "tests/catch.h"

namespace sf::api {
namespace {

using namespace std::chrono_literals;

TEST_CASE("Conditions: they are the alerts of alerts.yml") {
  std::ifstream file(SF_ALERTS);
  const std::string text(std::istreambuf_iterator<char>(file), {});
  const std::regex alert(R"(alert: ShakenFist(\w+))");
  const std::set<std::string> alerts(std::sregex_token_iterator(text.begin(), text.end(), alert, 1),
                                     {});
  std::set<std::string> conditions;
  for (const Condition& condition : Conditions()) conditions.emplace(condition.name);
  CHECK(conditions == alerts);
}

TEST_CASE("Health: finds problems in how metrics change, and forgets them") {
  Metrics metrics;
  const Count one = 1;
  Count passes = 0, restarts = 0;
  ByLabels<Count> calls;
  ByLabels<Durations> took;
  for (const std::string name : {"database_up", "database_writable", "network_services_capable"})
    metrics.Gauge("shakenfist_" + name, "", one);
  metrics.Counter("shakenfist_reconcile_passes_total", "", passes, {{"result", "planned"}});
  metrics.Counter("shakenfist_dnsmasq_restarts_total", "", restarts);
  metrics.Counter("shakenfist_api_requests_total", "", calls);
  metrics.Histogram("shakenfist_api_request_seconds", "", took);
  Health health(metrics);
  auto now = Health::Clock::now();
  const auto problems_after = [&](std::chrono::seconds time) {
    std::set<std::string> names;
    const auto report = health.Report(now += time);
    for (const auto& problem : report["problems"].items()) names.insert(problem.key());
    health.Sample(now);
    return names;
  };
  CHECK(problems_after(0s).empty());
  restarts = 4;
  calls[{{"status", "503"}}] = 10;
  for (int call = 0; call < 10; ++call) took[{{"route", "/instances"}}].Observe(2s);
  CHECK(problems_after(40s) ==
        std::set<std::string>{"ApiErrors", "ApiSlow", "DnsmasqRestarts", "NothingReconciled"});
  ++passes;
  calls[{{"status", "507"}}] = 10;
  for (int call = 0; call < 10; ++call) took[{{"route", "/upload/{uuid}"}}].Observe(2s);
  CHECK(problems_after(1000s).empty());
}

}  // namespace
}  // namespace sf::api
