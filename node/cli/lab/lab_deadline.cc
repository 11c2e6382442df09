// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_deadline.h"

#include <fmt/ranges.h>

#include "node/cli/output/terminal.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"

namespace sf::cli {

Result<LabDeadlines> ReadDeadlines(ApiClient& client) {
  LabDeadlines deadlines;
  for (const LabDeadlineView& one :
       TRY(client.Call(endpoints::kListLabDeadlines, {}, {client.name_space()})))
    deadlines[one.name] = one;
  return deadlines;
}

LabDeadlines DeadlinesIfKnown(ApiClient& client) {
  const auto deadlines = ReadDeadlines(client);
  if (!deadlines) Warn("the deadlines of lab files are left out: " + deadlines.error().message);
  return deadlines.value_or(LabDeadlines());
}

std::optional<PlanEntry> LifetimeChange::Describe() const {
  if (from == to) return std::nullopt;
  return PlanEntry{fmt::format("change file {}: delete_after", file),
                   {fmt::format("delete_after: {} -> {}", ShortTime(from), ShortTime(to))}};
}

std::string LifetimeChange::DescribeNewlyExpiring(const std::vector<LabStep>& steps) const {
  std::vector<std::string> names;
  for (const LabStep& step : steps) {
    const bool stays = step.step.kind == ObjectKind::kInstance && step.step.uuid && !step.deletes();
    if (stays && !step.is_foreign && (from == 0 || step.owner != file)) names.push_back(step.name);
  }
  if (to == 0 || names.empty()) return "";
  return fmt::format("The file's delete_after will delete {}, {} after the last sf apply.",
                     fmt::join(names, ", "), ShortTime(to));
}

Result<void> LifetimeChange::Begin(ApiClient& client) const {
  if (from == 0 && to == 0) return {};
  return client.Call(endpoints::kSetLabDeadline, {}, {file, to, client.name_space()});
}

}  // namespace sf::cli
