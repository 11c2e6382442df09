// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/due_instances.h"

#include <utility>

#include "node/base/log.h"
#include "node/base/request_scope.h"

namespace sf::reconcile {

std::vector<NodeId> DeleteDue(store::InstanceStore& instances, const store::FreshRows& rows,
                              TrustedTime now, const ClusterView& view, const NodeId& self) {
  const ActorScope acting({"timer"});
  const MemberView* const housekeeper = Housekeeper(view);
  const bool all = housekeeper != nullptr && housekeeper->self;
  std::vector<NodeId> nodes;
  for (const auto& [id, instance] : rows->instances) {
    const bool due = instance->delete_at > 0 && now.HasReached(instance->delete_at) &&
                     instance->state != InstanceState::kDeleteWait;
    if (!due || (instance->node != self && !all)) continue;
    // The row may have changed since it was read.
    const auto deleted = instances.DeleteIfDue(id, instance->node == self);
    if (!deleted) {
      log::Warn("an instance whose time is over is not deleted instance={} error={}", id,
                deleted.error().message);
    } else if (*deleted) {
      nodes.push_back(instance->node);
    }
  }
  return nodes;
}

LeaseWatch::Leases LeaseWatch::Expired(const Leases& leases, Clock::time_point now) {
  constexpr std::chrono::seconds kBreak{19};  // a heartbeat is missing
  if (now - std::exchange(last_, now) > kBreak) Reset();
  auto before = std::exchange(seen_, {});
  Leases expired;
  for (const auto& lease : leases) {
    seen_[lease] = before.try_emplace(lease, now).first->second;
    if (now - seen_[lease] >= kLease) expired.insert(lease);
  }
  return expired;
}

std::vector<NodeId> DeleteExpired(store::InstanceStore& instances, const store::FreshRows& rows,
                                  const LeaseWatch::Leases& expired) {
  const ActorScope acting({"timer"});
  std::vector<NodeId> nodes;
  for (const auto& [id, lease] : expired) {
    const auto ended = instances.EndLease(id, lease);
    log::IfFailed("ending a lease", ended);
    if (ended && *ended && rows->instances.contains(id))
      nodes.push_back(rows->instances.at(id)->node);
  }
  return nodes;
}

}  // namespace sf::reconcile
