// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/change.h"

// A restart resizes or moves an instance. The request only reserves what the successor needs. The
// nodes then copy the disks and stop the guest, and call the other functions.
namespace sf::control {

enum class Departure : bool { kIfNeeded, kForDrain };

/// Rehearses the replacement of `old` by `wanted`, and reserves what it has needed. `change` has
/// their differences, and gets the verdict. The instance stays on its node if that has capacity.
/// The same request may be repeated, and any other one gets Reason::kLocked until it is done.
Result<void> RequestRestart(Context& context, const Instance& old, const InstanceSpec& wanted,
                            ChangeView& change, std::vector<std::string>& warnings,
                            Departure departure = Departure::kIfNeeded);

/// Replaces the instance, in one transaction. Its guest must be off, and the node of the successor
/// must have all its files, unless this is rolled back. kConflict if its restart has moved on.
Result<void> CompleteRestart(Context& context, const Instance& seen, store::Finish finish);

/// Replaces a successor that could not start by one with the earlier settings. After a move, that
/// gets the disks on the old node, so the guest must never have run on the new one. Otherwise it
/// gets the disks that exist now, which have these sizes.
Result<void> GiveWay(Context& context, const InstanceId& id, const std::string& error,
                     const std::vector<std::uint64_t>& disk_bytes);

}  // namespace sf::control
