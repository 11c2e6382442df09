// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/options/config.h"
#include "node/store/store.h"

// `sf-node setup` offers backups and notifications, until each is set or declined.
namespace sf {

/// Asks if there is a terminal, and again after an answer that does not work. An empty answer
/// postpones the decision. All options of `config` must be in the file.
void AskForProtection(const Config& config, const std::string& config_file, store::Store& store);

/// Prints the commands for what is still undecided.
void PrintMissingProtection(store::Store& store);

}  // namespace sf
