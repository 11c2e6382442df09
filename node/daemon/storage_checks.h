// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/config.h"

namespace sf {

/// Stores the node's name below STORAGE_PATH. Returns kConflict if the node had another name and
/// has instances: their rows have the old name, so the node would remove them as unknown.
Result<void> KeepNodeName(const Config& config);

/// Returns kNotReady if `fstab` names a file system at, above or below `storage` that is not in
/// `mounts`.
Result<void> CheckIsMounted(const std::filesystem::path& storage, const char* fstab = "/etc/fstab",
                            const char* mounts = "/proc/self/mounts");

/// Waits until CheckIsMounted() passes.
void AwaitMount(const std::filesystem::path& storage);

/// Waits while STORAGE_PATH lacks the folder for instances, although the rows have some here. Not
/// every mount is in fstab, and the node must not begin anew in an empty mount point.
Result<void> AwaitStorage(const Config& config);

/// A whole replica of an empty database, with Galera's cache.
inline constexpr std::uint64_t kSmallestCopyBytes = 300 << 20;

/// Fails if the directory of a replica is unwritable, or has less free space than `needed_bytes`.
/// It writes nothing, so a slow disk neither fails nor delays it.
Result<void> CheckReplicaDisk(const std::filesystem::path& directory, std::uint64_t needed_bytes);

}  // namespace sf
