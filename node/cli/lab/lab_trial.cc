// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_trial.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "node/base/number.h"
#include "node/cli/output/progress.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

bool IsAboutImage(const Error& error) {
  return error.field.ends_with(".base") || error.field.ends_with(".image");
}

bool WaitsForImage(const Error& error) {
  return error.reason == Reason::kNotReady && IsAboutImage(error);
}

/// The node ends a download that makes no progress, so this wait has an end.
Result<std::vector<StepOutcome>> AskForDryRun(ApiClient& client, const Document& file,
                                              const DryRunRequest& request) {
  Progress progress(kNothingChanged);
  // A node reports the failure of an earlier download, which may be old, and then tries again. So a
  // refusal for an image counts only when it comes for the second time.
  std::set<std::string> refused;
  Result<std::vector<StepOutcome>> answer;
  TRY(WaitUntil(client, [&](Elapsed) {
    answer = client.Call(endpoints::kTrySteps, {}, request, {.caller_waits = WaitsForImage});
    if (answer || !IsAboutImage(answer.error())) return true;
    progress.Show(file.path, "fetching an image");
    return !WaitsForImage(answer.error()) && !refused.insert(answer.error().field).second;
  }));
  return answer;
}

Result<std::vector<LabStep>> TryTogether(ApiClient& client, const Document& file,
                                         const std::vector<LabStep>& steps) {
  DryRunRequest request;
  for (const LabStep& step : steps) request.steps.push_back(step.step);
  const auto answer = AskForDryRun(client, file, request);
  if (!answer) {
    constexpr std::string_view kSteps = "steps[", kRequest = "].request";
    Error error = answer.error();
    const std::size_t end = error.field.find(']');
    if (!error.field.starts_with(kSteps)) return std::unexpected(error);
    const auto number =
        ToNumber<std::size_t>(error.field.substr(kSteps.size(), end - kSteps.size()));
    error.field.erase(0, end + kRequest.size());
    return number && *number < steps.size() ? InFile(file, steps[*number], error)
                                            : std::unexpected(error);
  }
  std::vector<LabStep> tried;
  for (const StepOutcome& outcome : *answer) {
    if (outcome.step < 0 || outcome.step >= std::ssize(steps))
      return Fail(Code::kUnavailable, "the node's plan contains an unexpected step");
    tried.push_back(steps[static_cast<std::size_t>(outcome.step)]);
    tried.back().change = outcome;
  }
  return tried;
}

bool IsTooLarge(const Result<std::vector<LabStep>>& tried) {
  return !tried && tried.error().reason == Reason::kTooLarge;
}

/// Each part begins with the steps up to the last network that machines may need.
Result<std::vector<LabStep>> TryInParts(ApiClient& client, const Document& file,
                                        const std::vector<LabStep>& steps, Deletions deletions) {
  const auto prepares = [deletions](const LabStep& step) {
    return step.deletes() ? deletions == Deletions::kFirst : step.is_network();
  };
  const auto first_machine = std::ranges::find_if_not(steps, prepares);
  std::vector<LabStep> tried;
  std::span<const LabStep> rest(first_machine, steps.end());
  std::size_t at_once = (rest.size() + 1) / 2;
  for (bool first = true; first || !rest.empty();) {
    const auto machines = rest.first(std::min(at_once, rest.size()));
    std::vector<LabStep> part(steps.begin(), first_machine);
    part.insert(part.end(), machines.begin(), machines.end());
    auto answered = TryTogether(client, file, part);
    if (IsTooLarge(answered) && machines.size() > 1) {
      at_once = machines.size() / 2;
      continue;
    }
    if (!answered) return answered;
    for (const LabStep& step : *answered) {
      if (first || !prepares(step)) tried.push_back(step);
    }
    rest = rest.subspan(machines.size());
    first = false;
  }
  return tried;
}

Result<Trial> TryInOrder(ApiClient& client, const Document& file, std::vector<LabStep> steps,
                         Deletions deletions) {
  steps = InOrder(std::move(steps), deletions);
  auto whole = TryTogether(client, file, steps);
  if (whole) return Trial{*std::move(whole)};
  if (!IsTooLarge(whole)) return std::unexpected(whole.error());

  // Most entries of a large file are unchanged. The parts find them, and the rest may fit together.
  const std::vector<LabStep> in_parts = TRY(TryInParts(client, file, steps, deletions));
  std::vector<LabStep> unchanged;
  std::vector<LabStep> changes;
  for (const LabStep& step : in_parts)
    (step.change.verdict == ChangeVerdict::kUnchanged ? unchanged : changes).push_back(step);
  if (!unchanged.empty()) whole = TryTogether(client, file, changes);
  if (IsTooLarge(whole)) return Trial{in_parts, /*is_whole=*/false};
  if (!whole) return std::unexpected(whole.error());
  std::ranges::move(*whole, std::back_inserter(unchanged));
  return Trial{std::move(unchanged)};
}

/// `trial` begins with all deletions. Moves each to the end, unless another step needs it.
Trial PostponeDeletions(ApiClient& client, const Document& file, Trial trial) {
  std::vector<LabStep> unchanged;
  std::vector<LabStep> order;
  for (const LabStep& step : trial.steps)
    (step.change.verdict == ChangeVerdict::kUnchanged ? unchanged : order).push_back(step);
  // From the last one, so that machines still go before their networks.
  auto late = std::ssize(order);
  for (auto i = late - 1; i >= 0; --i) {
    if (!order[static_cast<std::size_t>(i)].deletes()) continue;
    std::vector<LabStep> moved = order;
    std::rotate(moved.begin() + i, moved.begin() + i + 1, moved.begin() + late);
    const auto tried = TryTogether(client, file, moved);
    if (!tried) continue;
    order = std::move(moved);
    --late;
    trial.steps = unchanged;
    trial.steps.insert(trial.steps.end(), tried->begin(), tried->end());
  }
  return trial;
}

}  // namespace

Result<Trial> TryLab(ApiClient& client, const Document& file, const std::vector<LabStep>& steps) {
  auto trial = TryInOrder(client, file, steps, Deletions::kLast);
  // The node postpones a machine until there is room. It does not postpone a network, or a step
  // whose name is in use.
  if (trial || trial.error().code == Code::kUnavailable ||
      std::ranges::none_of(steps, &LabStep::deletes))
    return trial;
  trial = TryInOrder(client, file, steps, Deletions::kFirst);
  if (!trial || !trial->is_whole) return trial;
  return PostponeDeletions(client, file, *std::move(trial));
}

}  // namespace sf::cli
