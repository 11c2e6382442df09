// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/base/architecture.h"
#include "node/base/result.h"
#include "node/model/instance.h"

namespace sf::control {

/// Gives a parsed request the architecture of the cluster, and names its disks for that machine.
/// Returns kInvalid, with the field and the reason, if it asks for what the architecture lacks.
Result<void> FitToArchitecture(Architecture architecture, Instance& wanted);

/// Gives the disks of `wanted` the names and the buses that they have in its machine.
Result<void> NameDisks(Instance& wanted);

/// Returns pc, q35 or virt.
std::string MachineName(const InstanceSpec& spec);

/// Adds a warning if the name of the first disk's image tells that it is for another architecture.
/// Such a guest stays in its firmware, and prints no error.
void WarnOfForeignImage(Architecture architecture, const InstanceSpec& spec,
                        std::vector<std::string>& warnings);

}  // namespace sf::control
