// SPDX-License-Identifier: Apache-2.0
#include "node/health/alerts.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "node/health/conditions.h"

namespace sf::health {
namespace {

using SubjectsByCause = std::map<std::string, std::vector<std::string>>;

std::vector<std::string> ListCauses(const SubjectsByCause& all) {
  constexpr std::size_t kMaxCauses = 5;
  std::vector<std::string> lines;
  for (const auto& [cause, subjects] : all) {
    if (lines.size() == kMaxCauses) break;
    lines.push_back(subjects.empty() ? cause
                                     : fmt::format("{}: {}", fmt::join(subjects, ", "), cause));
  }
  if (all.size() > kMaxCauses) lines.push_back(fmt::format("and {} more", all.size() - kMaxCauses));
  return lines;
}

std::string_view RemedyOf(std::string_view name, Audience audience) {
  const Condition* const condition = FindCondition(name);
  if (condition == nullptr) return "";
  return audience == Audience::kTenant && !condition->user_remedy.empty() ? condition->user_remedy
                                                                          : condition->remedy;
}

std::ptrdiff_t RankOf(std::string_view name) {
  const auto all = Conditions();
  return std::ranges::find(all, name, &Condition::name) - all.begin();
}

}  // namespace

Alert MakeAlert(const Condition& condition, std::string cause, std::string subject) {
  return {std::string(condition.name), std::move(subject), std::move(cause), condition.is_notice};
}

bool Hides(const Alert& cause, const Alert& symptom) {
  const Condition* const condition = FindCondition(cause.name);
  if (condition == nullptr) return false;
  const auto is_symptom = [&](const Condition* one) {
    return one != nullptr && one->name == symptom.name;
  };
  const std::string& node = symptom.subject.empty() ? symptom.aspect : symptom.subject;
  const bool overlaps = condition->hides_on_all_nodes || cause.subject == node;
  return overlaps && (std::ranges::any_of(condition->explains, is_symptom) ||
                      std::ranges::any_of(condition->hides, is_symptom));
}

Summary Summarize(const Alerts& alerts, Audience audience) {
  std::map<std::tuple<std::ptrdiff_t, std::string, bool>, SubjectsByCause> groups;
  for (const Alert& alert : alerts) {
    auto& subjects = groups[{RankOf(alert.name), alert.name, alert.is_notice}][alert.cause];
    if (!alert.subject.empty()) subjects.push_back(alert.subject);
  }
  Summary summary;
  for (const auto& [key, causes] : groups) {
    const auto& [rank, name, is_notice] = key;
    (is_notice ? summary.notices : summary.problems)
        .push_back({name, ListCauses(causes), std::string(RemedyOf(name, audience))});
  }
  return summary;
}

}  // namespace sf::health
