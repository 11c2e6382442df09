// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "node/base/result.h"

namespace sf {

/// Runs `sf-node backup --list`, which needs no cluster and writes nothing. If one of the backups
/// is unreadable, it lists the others, and then fails.
Result<void> ListSavedImages(const std::filesystem::path& directory);

}  // namespace sf
