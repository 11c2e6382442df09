// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "node/base/id.h"
#include "node/model/group.h"
#include "node/model/instance.h"
#include "node/model/trusted_time.h"

namespace sf::reconcile {

/// The next steps for a group.
struct GroupPlan {
  std::vector<std::int64_t> make = {};     ///< numbers of members that are missing
  std::vector<InstanceId> failed = {};     ///< to be replaced
  std::optional<InstanceId> replace = {};  ///< the next member to make room for its successor
  enum class Reason { kOutdated, kDrained, kExpired } reason = {};  ///< for that
  std::vector<InstanceId> surplus = {};                             ///< to be deleted
  bool complete = false;  ///< all members are there, ready, and as they are wanted
};

/// Whether a member passes the test of its group. `port_open`: whether its port accepts
/// connections, if the group wants that, and if it could be determined.
bool PassesTest(const Group& group, const Instance& member, std::optional<bool> port_open = {});

/// `members`: those that are not deleted. `drained`: nodes that should have none.
///
/// Missing and failed members are all replaced at once. Others are replaced one by one, and only
/// while all that were replaced before are ready. So a change that does not work costs one member.
/// A surplus member that serves stays for as long as it stands in for one that does not.
GroupPlan PlanGroup(const Group& group, const std::vector<Instance>& members,
                    const std::set<NodeId>& drained, std::optional<TrustedTime> now);

}  // namespace sf::reconcile
