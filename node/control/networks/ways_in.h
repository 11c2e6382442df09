// SPDX-License-Identifier: Apache-2.0
// The rules for the ways into a guest: its floating addresses and published ports. They judge a
// change, and not a state, so that an instance keeps what an earlier release allowed.
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/group.h"
#include "node/model/interface.h"

namespace sf::control {

/// Returns kInvalid if a floating address among the `wanted` interfaces of a request names no
/// ports.
Result<void> CheckNamesPorts(const std::vector<InterfaceSpec>& wanted);

/// Returns kConflict if, `after` a change, a floating address or a published port that admits
/// anybody bypasses a list of sources, unless it did so `before`.
Result<void> CheckSourcesHold(const std::vector<InterfaceSpec>& before,
                              const std::vector<InterfaceSpec>& after);

/// Runs `change` in a transaction, and commits it if `instance` then passes CheckSourcesHold().
Result<void> ChangeWaysIn(Context& context, const InstanceId& instance,
                          const std::function<Result<void>(Context&)>& change);

/// Makes both checks for a group, its request and its members. `before` is empty for a new group.
Result<void> CheckGroupWaysIn(const Context& context, const Group& before, const Group& after);

enum class Inherit : std::uint8_t {
  kOmittedSources,
  kOmitted,  ///< sources and open ports
  kAll,      ///< An undo opens nothing, so it also gets no floating address that is absent now.
};

/// Gives the floating addresses in a group's `request` for members the open ports and sources that
/// they have in the `present` one. Sources follow their address to another position or network.
void InheritIngress(const nlohmann::json& present, nlohmann::json& request, Inherit which);

/// If a group's request has changed its open ports or sources, all members get the new ones at
/// once.
Result<void> PassWaysInToMembers(Context& context, const Group& before, const Group& after);

/// If `nic` is that of a member, checks a request for its floating address: kConflict if its
/// replacement would get other `ports` or sources. A new address gets those of the group.
Result<void> FollowGroup(const Context& context, const Interface& nic,
                         std::optional<AdmittedPorts>& ports, std::optional<Sources>& from);

/// Warns if `nic` belongs to a member whose group gives each replacement a floating address there.
void WarnIfGroupFloats(const Context& context, const Interface& nic,
                       std::vector<std::string>& warnings);

/// Warns of each list of sources that admits more clients than its owner may expect, or that
/// another way into the same guest bypasses.
void WarnOfSources(const Context& context, const std::vector<InterfaceSpec>& interfaces,
                   std::vector<std::string>& warnings);
/// Does the same for the stored interfaces of `instance`.
void WarnOfSources(const Context& context, const InstanceId& instance,
                   std::vector<std::string>& warnings);

}  // namespace sf::control
