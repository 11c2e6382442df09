// SPDX-License-Identifier: Apache-2.0
#include "node/health/conditions.h"

#include <fmt/format.h>

#include <fstream>
#include <map>
#include <regex>
#include <set>

#include "node/health/reference.h"
#include "node/health/thresholds.h"
#include "tests/catch.h"
#include "tests/paths.h"

namespace sf::health {
namespace {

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

TEST_CASE("Conditions: they are the alerts of alerts.yml") {
  Names alerts, conditions;
  for (const auto& [name, expression] : ReadAlerts()) alerts.insert(name);
  for (const Condition* const condition : Conditions()) conditions.emplace(condition->name);
  CHECK(conditions == alerts);
}

TEST_CASE("Conditions: each has a section with its meaning and its remedy") {
  const std::string text = ConditionsAsMarkdown();
  for (const Condition* const condition : Conditions()) {
    CAPTURE(condition->name);
    CHECK((condition->meaning.ends_with('.') && condition->remedy.ends_with('.')));
    CHECK_THAT(text, Contains(fmt::format("\n### {}\n", condition->name)) &&
                         Contains(fmt::format("{}\n\n**What to do:** {}\n", condition->meaning,
                                              condition->remedy)));
  }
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

}  // namespace
}  // namespace sf::health
