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

}  // namespace

Result<void> ReapNames(Store& store) {
  TRY(store.groups.Reap());
  TRY(store.namespaces.Reap(kDeletedNamespaceAge));
  return {};
}

Result<void> Reap(Store& store, int event_days, std::chrono::seconds budget) {
  const auto deadline = std::chrono::steady_clock::now() + budget;
  Result<void> all;
  const auto note = [&all](std::string_view what, const auto& done) {
    if (all && !done) all = Fail(done.error().code, "{}: {}", what, done.error().message);
  };
  note("reaping snapshots", store.snapshots.Reap(kDeletedAge));
  note("expiring lab files", ExpireLabFiles(store));
  note("ending undos", store.undos.WithdrawExpired());
  note("deleting idle networks for jobs", store.networks.DeleteIdleJobsNetworks(kDay));
  std::vector<BatchedStep> steps = {
      {"reaping agent operations", [&](int limit) { return store.agent_operations.Reap(limit); }},
      {"reaping inline files",
       [&](int limit) { return store.agent_operations.ReapInlineFiles(limit); }},
      {"counting files of agent operations",
       [&](int limit) { return store.agent_operations.CountOlderFiles(limit); }},
      {"reaping instances", [&](int limit) { return store.instances.Reap(kDeletedAge, limit); }},
      {"reaping networks", [&](int limit) { return store.networks.Reap(kDeletedAge, limit); }},
      {"reaping artifacts", [&](int limit) { return store.artifacts.Reap(kDeletedAge, limit); }},
      {"reaping grants", [&](int limit) { return store.grants.Reap(kDeletedAge, limit); }},
      {"reaping sources", [&](int limit) { return store.image_sources.Reap(limit); }},
      {"reaping tombstones",
       [&](int limit) { return PruneTombstones(store.database, kTombstoneAge, limit); }},
      {"reaping events", [&](int limit) { return store.events.Prune(event_days * kDay, limit); },
       10 * kBatch},
      // Otherwise a new follower would have to number all events since the last one.
      {"numbering events", [&](int limit) { return store.events.Number(limit); }}};
  do {
    for (BatchedStep& step : std::exchange(steps, {})) {
      const auto count = step.run(step.limit);
      note(step.name, count);
      PeriodicJob::NoteProgress();
      if (count && *count >= step.limit) steps.push_back(std::move(step));
    }
  } while (!steps.empty() && std::chrono::steady_clock::now() < deadline);
  note("freeing names", ReapNames(store));
  note("trimming events", store.events.Trim(kEventsOfNamespace));
  return all;
}

}  // namespace sf::store
