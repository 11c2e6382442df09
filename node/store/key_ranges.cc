// SPDX-License-Identifier: Apache-2.0
#include "node/store/key_ranges.h"

#include <utility>

#include "node/base/periodic_job.h"

namespace sf::store {

Result<void> ForEachKeyRange(Database& database, std::string_view table, std::string_view column,
                             const VisitKeyRange& visit) {
  constexpr int kRowsInRange = 5000;
  constexpr const char* kAboveAllUuids = "g";
  const std::string find_last =
      fmt::format("SELECT {0} FROM {1} WHERE {0} > ? ORDER BY {0} LIMIT 1 OFFSET {2}", column,
                  table, kRowsInRange);
  for (std::string after; after != kAboveAllUuids;) {
    const auto rows = TRY(database.Query(find_last, after));
    std::string last = rows.empty() ? kAboveAllUuids : rows[0].Text(0);
    if (!TRY(visit(after, last))) break;
    PeriodicJob::NoteProgress();
    after = std::move(last);
  }
  return {};
}

}  // namespace sf::store
