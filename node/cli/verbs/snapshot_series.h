// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <ctime>
#include <string>
#include <vector>

#include "node/types/restore.h"

// The snapshots of `--keep`.
namespace sf::cli {

/// A name has 63 characters at most, and the time takes 16 of them.
inline constexpr std::size_t kMaxSeriesName = 47;

/// Returns a name such as nightly-20270103-041500, in UTC.
std::string NameInSeries(const std::string& series, std::time_t time);

/// Returns those of `series` that are older than `newest` and `keep` - 1 usable ones before it.
/// `all` has the snapshots of one instance, the oldest first.
std::vector<std::string> ExpiredInSeries(const std::vector<NamedSnapshotView>& all,
                                         const std::string& series, const std::string& newest,
                                         std::int64_t keep);

}  // namespace sf::cli
