// SPDX-License-Identifier: Apache-2.0
#include "node/store/reap.h"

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

}  // namespace

Result<void> Reap(Store& store, int event_days) {
  Result<void> all;
  const auto note = [&all](std::string_view what, const auto& done) {
    if (all && !done) all = Fail(done.error().code, "{}: {}", what, done.error().message);
  };
  note("reaping snapshots", store.snapshots.Reap(kDeletedAge));
  note("reaping agent operations", store.agent_operations.Reap(kBatch));
  note("ending undos", store.undos.WithdrawExpired());
  note("reaping instances", store.instances.Reap(kDeletedAge, kBatch));
  note("reaping groups", store.groups.Reap());
  note("reaping networks", store.networks.Reap(kDeletedAge, kBatch));
  note("reaping artifacts", store.artifacts.Reap(kDeletedAge, kBatch));
  note("reaping sources", store.image_sources.Reap(kBatch));
  note("reaping namespaces", store.namespaces.Reap(kDeletedNamespaceAge));
  note("reaping tombstones", PruneTombstones(store.database, kTombstoneAge, kBatch));
  note("reaping events", store.events.Prune(event_days * kDay, 10 * kBatch));
  note("trimming events", store.events.Trim(kEventsOfNamespace));
  return all;
}

}  // namespace sf::store
