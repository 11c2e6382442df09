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

/// Asks before `snapshot` replaces the disks. `change` is the result of the dry run.
Result<void> ConfirmRestore(ApiClient& client, const Arguments& given, const ChangeView& change,
                            const NamedSnapshotView& snapshot);

/// Returns the two commands that rebuild `instance` with its data.
std::string WayToKeepData(const std::string& instance);

}  // namespace sf::cli
