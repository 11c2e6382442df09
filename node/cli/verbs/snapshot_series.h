// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/types/restore.h"

// The snapshots of `--keep`.
namespace sf::cli {

/// Returns those of `series` that are older than `newest` and `keep` - 1 usable ones before it.
/// `all` has the snapshots of one instance, the oldest first. Those of a schedule are no part of
/// it.
std::vector<std::string> ExpiredInSeries(const std::vector<NamedSnapshotView>& all,
                                         const std::string& series, const std::string& newest,
                                         std::int64_t keep);

}  // namespace sf::cli
