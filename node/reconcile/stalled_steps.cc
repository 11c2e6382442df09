// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/stalled_steps.h"

#include <vector>

namespace sf::reconcile {

bool StalledSteps::Step::IsMoving(Time now) const {
  // An attempt that only runs into the time limits of its calls has ended by then.
  constexpr std::chrono::seconds kMaxFutileAttempt{45};
  return copies_since && now - *copies_since > kMaxFutileAttempt;
}

void StalledSteps::Begin(const std::string& key, bool is_copy, Time now) {
  const std::lock_guard lock(mutex_);
  Step& step = steps_.try_emplace(key, Step{now}).first->second;
  if (is_copy) step.copies_since = now;
}

void StalledSteps::End(const std::string& key, const Result<void>& result, Time now) {
  // Each new error of a stalled step becomes an event, and errors may alternate.
  constexpr std::chrono::minutes kErrorPeriod{5};
  const std::lock_guard lock(mutex_);
  if (result || result.error().code == Code::kNotReady) {
    steps_.erase(key);
    return;
  }
  Step& step = steps_.try_emplace(key, Step{now}).first->second;
  if (step.IsMoving(now)) step.since = now;
  step.copies_since.reset();
  if (step.error.empty() || now - step.since < kLimit || now - step.error_at >= kErrorPeriod) {
    step.error = result.error().message;
    step.error_at = now;
  }
}

void StalledSteps::KeepOnly(const std::set<std::string>& keys) {
  const std::lock_guard lock(mutex_);
  std::erase_if(steps_, [&keys](const auto& entry) { return !keys.contains(entry.first); });
}

std::map<std::string, std::string> StalledSteps::List(Time now) const {
  const std::lock_guard lock(mutex_);
  std::map<std::string, std::string> stalled;
  for (const auto& [key, step] : steps_) {
    if (now - step.since < kLimit || step.IsMoving(now)) continue;
    stalled[key] = step.error.empty() ? "the current step has not finished" : step.error;
  }
  return stalled;
}

std::string MessageFor(const Instance& instance,
                       const std::map<std::string, std::string>& stalled) {
  std::string other = instance.makes_no_progress() ? "" : instance.error_message;
  if (!other.empty() && instance.state != InstanceState::kDeleteWait) return other;
  std::vector<std::string> keys = {instance.uuid.value, SnapshotKey(instance.uuid)};
  if (IsUnderConstruction(instance.state)) {
    keys.push_back(instance.spec.replaces.value);
    for (const InstanceDisk& disk : DisksToMake(instance)) keys.push_back(FetchKey(disk.url));
  }
  for (const std::string& key : keys) {
    if (const auto found = stalled.find(key); found != stalled.end())
      return fmt::format("{}{}: {}", kNoProgressOnNode, instance.node, found->second);
  }
  return other;
}

}  // namespace sf::reconcile
