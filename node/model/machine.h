// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "compute/device_names.h"
#include "node/base/result.h"
#include "node/model/instance.h"

namespace sf {

// The node that answers a request and the node that builds the instance must agree on these.

compute::Machine MachineOf(const InstanceSpec& spec);

/// Returns the names and the buses that the disks of `instance` have in its machine.
Result<compute::DeviceLayout> LayoutOf(const Instance& instance);

/// Writes them into its disks.
Result<void> NameDisks(Instance& instance);

}  // namespace sf
