// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "node/base/result.h"

// A guest may change a page while direct I/O writes it. btrfs then stores a wrong checksum, and
// refuses to read the block. Files with the attribute NOCOW have no checksums.
namespace sf::compute {

/// Whether `path` is on btrfs, and lacks NOCOW.
bool NeedsNoCow(const std::filesystem::path& path);

/// Gives NOCOW to all that is created in `directory` from now on. Does nothing on other file
/// systems.
Result<void> SetNoCow(const std::filesystem::path& directory);

}  // namespace sf::compute
