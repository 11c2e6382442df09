// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/snapshot_series.h"

#include <algorithm>

namespace sf::cli {
namespace {

bool IsInSeries(const std::string& name, const std::string& series) {
  if (!name.starts_with(series)) return false;
  std::string suffix = name.substr(series.size());
  std::ranges::replace_if(suffix, [](char one) { return one >= '0' && one <= '9'; }, '0');
  return suffix == "-00000000-000000";
}

}  // namespace

// The order is that of the cluster, because the clock of a client may be wrong.
std::vector<std::string> ExpiredInSeries(const std::vector<NamedSnapshotView>& all,
                                         const std::string& series, const std::string& newest,
                                         std::int64_t keep) {
  std::vector<std::string> expired;
  auto one = std::ranges::find(all.rbegin(), all.rend(), newest, &NamedSnapshotView::name);
  for (; one != all.rend(); ++one) {
    if (one->is_scheduled || !IsInSeries(one->name, series)) continue;
    if (keep == 0) {
      expired.push_back(one->name);
    } else if (one->IsRestorable()) {
      --keep;
    }
  }
  return expired;
}

}  // namespace sf::cli
