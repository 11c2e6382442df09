// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/args/verb.h"

// sf takes an unnamed snapshot of one disk only to make an image of it.
namespace sf::cli {

/// Serves as Confirmation::loss of SaveDiskAsImage().
Result<std::string> LossOfOldestUnnamed(ApiClient& client, const Target& target);

/// Runs `sf image save` and `sf instance snapshot --label`.
Result<Outcome> SaveDiskAsImage(ApiClient& client, const Arguments& given, const std::string& name,
                                Style style);

/// The other snapshots of the disk are versions of the same artifact, and stay.
Result<void> DeleteUnnamedSnapshot(ApiClient& client, const std::string& artifact,
                                   const std::string& blob);

}  // namespace sf::cli
