// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/groups/port_health.h"

#include <algorithm>
#include <utility>

#include "node/model/group.h"

namespace sf::reconcile {

using net::PortState;

void PortHealth::Record(const std::map<InstanceId, PortState>& probes) {
  std::map<InstanceId, History> histories;
  for (const auto& [member, state] : probes)
    histories[member] = {state, state == PortState::kTimedOut ? HistoryOf(member).timeouts + 1 : 0};
  histories_ = std::move(histories);
}

std::optional<bool> PortHealth::IsOpen(const Instance& member,
                                       const std::vector<Instance>& members) const {
  constexpr int kTimeoutsToFail = 3;
  const History history = HistoryOf(member.uuid);
  if (history.last == PortState::kOpen) return true;
  if (history.last == PortState::kRefused) return false;
  const auto serves_instead = [&](const Instance& other) {
    return other.uuid != member.uuid && Serves(other) &&
           HistoryOf(other.uuid).last != PortState::kRefused;
  };
  if (history.timeouts >= kTimeoutsToFail && std::ranges::any_of(members, serves_instead))
    return false;
  return std::nullopt;
}

PortHealth::History PortHealth::HistoryOf(const InstanceId& member) const {
  const auto found = histories_.find(member);
  return found == histories_.end() ? History() : found->second;
}

}  // namespace sf::reconcile
