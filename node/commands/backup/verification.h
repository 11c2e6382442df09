// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <set>

#include "node/base/result.h"
#include "node/commands/backup/folder.h"

namespace sf {

using DamagedFiles = std::set<std::filesystem::path>;

enum class VerifyScope : std::uint8_t {
  kKnownDamage,
  kNextShare,  ///< also a thirtieth of the bytes, from where the last share ended
  kAll
};

/// Rereads saved files from the disk, and returns those that are damaged. They stay in place, and
/// the directory remembers them if it has the space. `suspects` are reread in any case. The caller
/// holds the lock.
Result<DamagedFiles> VerifySavedFiles(const BackupFolder& folder, VerifyScope scope,
                                      const DamagedFiles& suspects = {});

/// Returns the result of the last VerifySavedFiles().
DamagedFiles KnownDamage(const BackupFolder& folder);

/// Whether the directory has a file of `blob` that is not among the `damaged`.
bool IsIntact(const BackupFolder& folder, const DamagedFiles& damaged, const Blob& blob);

}  // namespace sf
