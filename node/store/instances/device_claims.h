// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/model/hardware.h"
#include "node/model/instance.h"
#include "node/model/namespace.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Returns all instances that have devices.
Result<std::vector<DeviceHolder>> SelectDeviceHolders(Session& session);

/// Returns kNoCapacity if a namespace with these `limits` could never have `count` devices.
Result<void> CheckMayHaveDevices(const NamespaceId& name_space, const Limits& limits,
                                 std::size_t count);

/// Chooses the devices of `made` among the free ones of its node, and sets the surcharge for its
/// memory. The node's row is locked from then on, so nobody else can choose the same ones. Returns
/// kNoCapacity with the reason kDeviceBusy if they are taken.
Result<void> ClaimDevices(Session& session, Instance& made);

/// Checks the devices that `made` has got against the limit of its namespace. The reason is
/// kDeviceBusy if they will fit when other instances of the namespace have ended.
Result<void> CheckDeviceLimit(Session& session, const Instance& made, const Limits& limits);

}  // namespace sf::store
