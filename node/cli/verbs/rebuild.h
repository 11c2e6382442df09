// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/args/verb.h"
#include "node/types/restore.h"

namespace sf::cli {

/// `view` shows the successor.
Verb RebuildVerb(View view);

/// Adds `--disk-size` to the request for a restore or a clone.
Result<void> AddDiskSize(const Arguments& given, nlohmann::json& body);

/// Says what a rebuild, restore or undo of `instance` destroys, after `effect`. `change` is the
/// result of its dry run. For a script, the text is empty unless disks are lost for good.
Result<std::string> LossOfReplacement(ApiClient& client, const Arguments& given,
                                      const std::string& instance, const ChangeView& change,
                                      std::string effect);

/// Returns the two commands that rebuild `instance` with its data.
std::string WayToKeepData(const std::string& instance);

}  // namespace sf::cli
