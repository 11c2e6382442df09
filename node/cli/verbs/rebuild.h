// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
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

/// Call this before a restore of `instance`, after any question. If there was none, it warns that
/// the restore deletes an undo. It also explains a later interruption. `instance` is empty if it is
/// deleted.
Result<void> AnnounceRestore(ApiClient& client, const Arguments& given, const std::string& instance,
                             const std::function<Result<ChangeView>()>& dry_run);

/// Returns the two commands that rebuild `instance` with its data.
std::string WayToKeepData(const std::string& instance);

}  // namespace sf::cli
