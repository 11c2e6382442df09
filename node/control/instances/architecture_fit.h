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
Result<void> FitToArchitecture(Architecture architecture, WantedInstance& wanted);

/// Returns pc, q35 or virt.
std::string MachineName(const InstanceSpec& spec);

/// Returns the settings as a guest of this architecture gets them, with its defaults filled in.
InstanceSettings AsGiven(Architecture architecture, InstanceSettings settings);

/// Adds a warning if the guest would stay in its firmware, where nothing reports an error: it has
/// too little memory, or the name of its image tells of another architecture.
void WarnOfNoBoot(Architecture architecture, const InstanceSpec& spec,
                  std::vector<std::string>& warnings);

}  // namespace sf::control
