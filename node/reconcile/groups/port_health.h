// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "net/guest_door.h"
#include "node/base/id.h"
#include "node/model/instance.h"

namespace sf::reconcile {

/// Judges the members of groups by the probes of their ports. A refusal counts at once. A member
/// that is only busy may miss a probe, so it takes three timeouts in a row, and timeouts never
/// remove the last member that serves.
class PortHealth {
 public:
  /// Records a round of probes, and forgets the members that are not in it.
  void Record(const std::map<InstanceId, net::PortState>& probes);
  /// Nothing if `member`, one of the `members` of a group, stays as it is.
  std::optional<bool> IsOpen(const Instance& member, const std::vector<Instance>& members) const;
  bool LacksRouteTo(const Instance& member) const {
    return HistoryOf(member.uuid).last == net::PortState::kNoRoute;
  }

 private:
  struct History {
    net::PortState last = net::PortState::kUnknown;
    int timeouts = 0;  ///< in a row
  };
  History HistoryOf(const InstanceId& member) const;

  std::map<InstanceId, History> histories_;
};

}  // namespace sf::reconcile
