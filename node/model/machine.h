// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "compute/device_names.h"
#include "node/base/result.h"
#include "node/model/instance.h"

namespace sf {

// The node that answers a request and the node that builds the instance must agree on these.

compute::Machine MachineOf(const InstanceSpec& spec);

/// Returns the names and the buses that the disks of `instance` have in its machine. They are named
/// by position, unless NameDisksAsInGuest() has named them.
Result<compute::DeviceLayout> LayoutOf(const WantedInstance& instance);

/// Writes them into its disks.
Result<void> NameDisks(WantedInstance& instance);

/// Gives its disks the names that a guest with a CD has for them. Returns whether any has changed.
/// Only the instance's node can call this, because it finds out which images are CDs.
Result<bool> NameDisksAsInGuest(WantedInstance& instance);

}  // namespace sf
