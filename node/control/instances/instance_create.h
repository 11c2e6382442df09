// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/control/instances/new_instance.h"
#include "node/model/instance.h"

namespace sf::control {

/// Chooses the settings that the request for a new instance has left open.
Result<void> ChooseDefaults(const Context& context, WantedInstance& wanted);

/// Returns the instance for the body of a POST /instances, with its images and networks looked up.
Result<WantedInstance> DescribeInstance(Context& context, const nlohmann::json& body,
                                        const Caller& caller);

/// Gives the interfaces of the instance `id` the floating addresses and the ports of `wanted`.
Result<void> Expose(Context& context, const InstanceId& id, std::vector<InterfaceSpec> wanted);

/// Wakes the nodes that must build or remove `instance`.
void WakeFor(const Context& context, const Instance& instance);

/// Returns kNotReady if the instance has no domain that could be read or changed.
Result<void> CheckIsCreated(const Instance& instance);

using store::Repeatable;

/// Stores the instance and its place, and returns. The reconciler of the chosen node creates it, so
/// this thread never waits for an image to download or a domain to boot.
Result<PlacedInstance> CreateInstance(Context& context, const Request& request,
                                      const Repeatable& repeatable = {});

/// Asks the instance's node to remove it.
Result<void> DeleteInstance(Context& context, const Instance& instance, OldDisks disks);

/// Deletes `instance` as if its node had finished. Use it only in a transaction that is rolled
/// back.
Result<void> PretendDeleted(Context& context, const Instance& instance);

}  // namespace sf::control
