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

}  // namespace sf
