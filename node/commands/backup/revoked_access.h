// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/cluster/backup_file.h"
#include "node/options/config.h"

namespace sf {

/// Calls RestoreBackup(), but leaves out the keys, trusts and shares that this machine's cached
/// rows lack, closes what they have closed, and prints each. If the cache is not of that cluster,
/// or is older than the backup, it restores them all, and warns.
Result<BackupHead> RestoreWithoutRevokedAccess(const Config& config, const std::string& source,
                                               bool replace);

}  // namespace sf
