// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <vector>

#include "node/base/result.h"
#include "node/cluster/backup_file.h"
#include "node/commands/backup/contents.h"
#include "node/options/config.h"
#include "node/options/config_file.h"

// These are the steps that `sf-node setup --from` adds to `setup`.
namespace sf {

struct Revival {
  std::filesystem::path backup;
  BackupHead head;
  std::vector<NeededFile> files;
  OptionTexts options;  ///< This machine takes over these options of the cluster.
};

/// Checks the backup, and changes nothing.
Result<Revival> PlanRevival(const Invocation& invocation, const std::filesystem::path& backup);
void PrintRevival(const Config& config, const Revival& revival);

/// Fills the storage and the empty database. The cluster then has no node, and this machine has its
/// new secrets. Names the files that are missing or damaged, and returns their number. After an
/// interruption, call it again.
Result<std::size_t> Revive(const Config& config, const Revival& revival);

/// On a node of the backup's cluster, brings back the files that no node has, and repairs those
/// that are damaged here. Returns the number that it could not restore.
Result<std::size_t> RestoreMissingFiles(const Config& config, Revival revival);

/// kConflict after an interrupted Revive(), because the database may still have the old secrets.
Result<void> CheckNotReviving(const Config& config);

}  // namespace sf
