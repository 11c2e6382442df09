// SPDX-License-Identifier: Apache-2.0
#include "node/store/reap.h"

#include "node/base/log.h"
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

void Reap(Store& store, int event_days) {
  log::IfFailed("reaping snapshots", store.snapshots.Reap(kDeletedAge));
  log::IfFailed("reaping agent operations", store.agent_operations.Reap(kBatch));
  log::IfFailed("ending undos", store.undos.WithdrawExpired());
  log::IfFailed("reaping instances", store.instances.Reap(kDeletedAge, kBatch));
  log::IfFailed("reaping groups", store.groups.Reap());
  log::IfFailed("reaping networks", store.networks.Reap(kDeletedAge, kBatch));
  log::IfFailed("reaping artifacts", store.artifacts.Reap(kDeletedAge, kBatch));
  log::IfFailed("reaping sources", store.image_sources.Reap(kBatch));
  log::IfFailed("reaping namespaces", store.namespaces.Reap(kDeletedNamespaceAge));
  log::IfFailed("reaping tombstones", PruneTombstones(store.database, kTombstoneAge, kBatch));
  log::IfFailed("reaping events", store.events.Prune(event_days * kDay, 10 * kBatch));
  log::IfFailed("trimming events", store.events.Trim(kEventsOfNamespace));
}

}  // namespace sf::store
