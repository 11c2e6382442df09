// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <vector>

#include "node/control/context.h"
#include "node/model/group.h"
#include "node/model/network.h"
#include "node/types/change.h"

namespace sf::control {

// These functions only store the wanted state. The node that serves the networks makes and replaces
// the members: see node/reconcile/groups/group_keeper.h.

Result<Group> CreateGroup(Context& context, const Request& request);

enum class GroupEdit : std::uint8_t {
  kSet,   ///< Changes the fields that the request names.
  kRoll,  ///< Replaces all members.
  kUndo,  ///< Returns to the last request that was complete.
};

/// Image names in a new request are looked up at the time of this call.
Result<Group> EditGroup(Context& context, const Request& request, const Group& group,
                        GroupEdit edit);

/// Makes `group` match a whole request.
Result<ChangeView> ChangeGroup(Context& context, const Request& request, const Group& group);

/// Returns the network in which others reach the port. It may add `warnings` about its sources.
Result<Network> PublishGroupPort(Context& context, const Group& group, const PortSpec& port,
                                 std::vector<std::string>& warnings);
Result<void> UnpublishGroupPort(Context& context, const Group& group, PortRange port,
                                Protocol protocol);

/// Returns the group's members, which are deleted with it.
Result<std::vector<Instance>> DeleteGroup(Context& context, const Group& group);

}  // namespace sf::control
