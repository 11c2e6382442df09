// SPDX-License-Identifier: Apache-2.0
#include "node/store/reap.h"

#include <functional>
#include <utility>
#include <vector>

#include "node/base/periodic_job.h"
#include "node/store/lab_expiry.h"
#include "node/store/tombstones.h"

namespace sf::store {
namespace {

// Deleted objects can be read by their UUID for an hour, because clients wait for the deletion to
// end. Namespaces only for seconds, because an ansible task takes a deleted one for a live one.
constexpr double kDeletedAge = 3600;
constexpr double kDeletedNamespaceAge = 10;
constexpr double kDay = 86400;
constexpr double kTombstoneAge = 90 * kDay;
constexpr std::int64_t kEventsOfNamespace = 100'000;
constexpr int kBatch = 500;

struct BatchedStep {
  std::string_view name;
  std::function<Result<std::int64_t>(int limit)> run;  ///< Returns the number of rows.
  int limit = kBatch;
};

std::vector<BatchedStep> StepsByAge(Store& store, TrustedTime /*now*/, int event_days) {
  return {
      {"reaping agent operations", [&](int limit) { return store.agent_operations.Reap(limit); }},
      {"reaping inline files",
       [&](int limit) { return store.agent_operations.ReapInlineFiles(limit); }},
      {"reaping instances", [&](int limit) { return store.instances.Reap(kDeletedAge, limit); }},
      {"reaping networks", [&](int limit) { return store.networks.Reap(kDeletedAge, limit); }},
      {"reaping artifacts", [&](int limit) { return store.artifacts.Reap(kDeletedAge, limit); }},
      {"reaping grants", [&](int limit) { return store.grants.Reap(kDeletedAge, limit); }},
      {"reaping tombstones",
       [&](int limit) { return PruneTombstones(store.database, kTombstoneAge, limit); }},
      {"reaping events",
       [&store, event_days](int limit) { return store.events.Prune(event_days * kDay, limit); },
       10 * kBatch}};
}

std::vector<BatchedStep> OtherSteps(Store& store) {
  return {{"counting files of agent operations",
           [&](int limit) { return store.agent_operations.CountOlderFiles(limit); }},
          {"reaping lineages", [&](int limit) { return store.lineages.Reap(limit); }},
          {"reaping sources", [&](int limit) { return store.image_sources.Reap(limit); }},
          // Otherwise a new follower would have to number all events since the last one.
          {"numbering events", [&](int limit) { return store.events.Number(limit); }}};
}

}  // namespace

Result<void> Reap(Store& store, std::optional<TrustedTime> now, int event_days,
                  std::chrono::seconds budget) {
  const auto deadline = std::chrono::steady_clock::now() + budget;
  Result<void> all;
  const auto note = [&all](std::string_view what, const auto& done) {
    if (all && !done) all = Fail(done.error().code, "{}: {}", what, done.error().message);
  };
  std::vector<BatchedStep> steps;
  if (now) {
    note("reaping snapshots", store.snapshots.Reap(kDeletedAge));
    note("expiring lab files", ExpireLabFiles(store, *now));
    note("expiring kept disks", store.kept_disks.WithdrawExpired(*now));
    note("deleting idle networks for jobs", store.networks.DeleteIdleJobsNetworks(kDay));
    steps = StepsByAge(store, *now, event_days);
  }
  steps.append_range(OtherSteps(store));
  do {
    for (BatchedStep& step : std::exchange(steps, {})) {
      const auto count = step.run(step.limit);
      note(step.name, count);
      PeriodicJob::NoteProgress();
      if (count && *count >= step.limit) steps.push_back(std::move(step));
    }
  } while (!steps.empty() && std::chrono::steady_clock::now() < deadline);
  note("reaping groups", store.groups.Reap());
  note("reaping namespaces", store.namespaces.Reap(kDeletedNamespaceAge));
  note("trimming events", store.events.Trim(kEventsOfNamespace));
  return all;
}

}  // namespace sf::store
