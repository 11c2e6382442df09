// SPDX-License-Identifier: Apache-2.0
// The order in which followers get the events.
//
// IDs cannot give that order, because a transaction may commit a low ID at any later time. So an
// event gets its position after its commit, from the next follower or from the reaper. They take
// turns by locking the row of event_feed, and so positions become visible in ascending order. A
// cursor is just a position, and the writers of events share no lock.
#include <fmt/ranges.h>

#include <algorithm>

#include "node/store/event_store.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf::store {
namespace {

constexpr int kNumberingBatch = 1000;
constexpr int kMaxNumberingBatches = 20;
/// A request examines at most so many events, however few of them its filter selects.
constexpr int kMaxWindowEvents = 10'000;

/// Positions keep up with the clock, in microseconds. So a database that was restored from a backup
/// does not give out the lost positions again, which its followers would skip.
constexpr std::string_view kSelectLastAndClock =
    "SELECT COALESCE(MAX(last_position), 0), CAST(UNIX_TIMESTAMP(NOW(6)) * 1000000 AS SIGNED)"
    " FROM event_feed";

}  // namespace

Result<std::optional<std::int64_t>> EventStore::LastPosition() const {
  const auto rows =
      TRY(database_.Query("SELECT COALESCE(MAX(last_position), 0),"
                          " EXISTS (SELECT 1 FROM events FORCE INDEX (by_position) WHERE position "
                          "= 0) FROM event_feed"));
  return rows.at(0).Integer(1) != 0 ? std::nullopt : std::optional(rows[0].Integer(0));
}

Result<std::int64_t> EventStore::Number(int limit) const {
  if (TRY(LastPosition()).has_value()) return 0;
  return database_.Transaction<std::int64_t>([&](Session& session) -> Result<std::int64_t> {
    TRY(session.Execute(
        "INSERT INTO event_feed (id, last_position) VALUES (1, 0) ON DUPLICATE KEY UPDATE id = 1"));
    // An UPDATE with this condition would wait for the events that are not committed yet.
    std::vector<std::int64_t> ids;
    for (const Row& row : TRY(session.Query("SELECT id FROM events FORCE INDEX (by_position) WHERE "
                                            "position = 0 ORDER BY id LIMIT ?",
                                            limit)))
      ids.push_back(row.Integer(0));
    if (ids.empty()) return 0;
    const Row feed = TRY(session.Query(kSelectLastAndClock)).at(0);
    const std::int64_t offset = std::max(feed.Integer(0) + 1, feed.Integer(1)) - ids.front();
    // It is not prepared, because each length of the list would be another statement to keep.
    TRY(session.ExecuteScript(
        fmt::format("UPDATE events FORCE INDEX (PRIMARY) SET position = id + {} WHERE id IN ({})",
                    offset, fmt::join(ids, ","))));
    TRY(session.Execute("UPDATE event_feed SET last_position = ?", ids.back() + offset));
    return std::ssize(ids);
  });
}

Result<EventWindow> EventStore::WindowAfter(std::optional<std::int64_t> after) const {
  bool has_more = true;
  for (int batch = 0; has_more && batch < kMaxNumberingBatches; ++batch)
    has_more = TRY(Number(kNumberingBatch)) == kNumberingBatch;
  const Row feed = TRY(database_.Query(kSelectLastAndClock)).at(0);
  const std::int64_t last = feed.Integer(0), first = after.value_or(last);
  if (first < 0 || first > std::max(last, feed.Integer(1)))
    return WrongField("after", "must be now, or the cursor of an earlier response");
  if (first >= last) return EventWindow{first, first, has_more};
  const auto end = TRY(database_.Query(
      "SELECT position FROM events FORCE INDEX (by_position) WHERE position > ? AND position < ?"
      " ORDER BY position LIMIT 1 OFFSET ?",
      first, last, kMaxWindowEvents - 1));
  if (end.empty()) return EventWindow{first, last, has_more};
  return EventWindow{first, end[0].Integer(0), true};
}

}  // namespace sf::store
