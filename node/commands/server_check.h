// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/commands/host_check.h"
#include "node/options/config.h"
#include "node/options/config_file.h"

namespace sf {

/// Returns a note for each way in which this machine's disks or memory put guests at risk.
std::vector<Finding> CheckServer(const Config& config);

/// Adds a RAM_RESERVE to the options of a new node, if the default is too small for its memory and
/// the operator has chosen none.
void AddRamReserve(const Config& config, OptionTexts& options);

}  // namespace sf
