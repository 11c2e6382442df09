// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/model/event.h"
#include "node/model/scope.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The positions above `after`, up to `last`. All their events are committed, and no event will
/// be added to them.
struct EventWindow {
  std::int64_t after = 0, last = 0;
  bool has_more = false;  ///< There are events above `last`.
};

/// Selects actors. Unset fields match all.
struct ActorFilter {
  NamespaceScope name_spaces = NamespaceScope::All();
  std::optional<std::string> key = {}, address = {}, part = {};
};

/// Selects events. Unset fields match all.
struct EventFilter {
  std::optional<std::string> object_type = {}, object = {}, type = {};
  std::optional<std::string> name = {};  ///< or the UUID of the object
  std::optional<NamespaceId> name_space = {};
  bool also_deleted =
      false;  ///< the namespace may have been deleted; of several, the last one counts
  std::optional<std::int64_t> since = {}, until = {};  ///< seconds since the epoch
  std::optional<std::int64_t> before = {};             ///< the id of an event
  std::vector<ActorFilter> by = {};                    ///< any of these, unless it is empty
  std::optional<EventWindow> window = {};
  std::int64_t limit = 100;
};

/// The events of objects, for their owners. An event is written in the same transaction as the
/// change that it reports, if there is one, and outlives its object.
///
/// Thread: HTTP or worker (blocks).
class EventStore {
 public:
  EventStore(Database& database, NodeId self) : database_(database), self_(std::move(self)) {}

  Result<void> Add(const NewEvent& event);
  Result<void> Add(Session& session, const NewEvent& event);
  /// Returns the newest first, or those of a window by their positions.
  Result<std::vector<Event>> List(const EventFilter& filter) const;

  // These serve followers: see event_feed.cc.

  /// Gives positions to up to `limit` committed events, and returns their number.
  Result<std::int64_t> Number(int limit) const;
  /// Numbers the new events, and returns a window that follows position `after`, or an empty one
  /// that follows all events. kInvalid if this database cannot have given out that position.
  Result<EventWindow> WindowAfter(std::optional<std::int64_t> after) const;
  /// Returns the highest position, or nothing while an event has none.
  Result<std::optional<std::int64_t>> LastPosition() const;

  /// Removes up to `limit` events older than `age_s` seconds.
  Result<std::int64_t> Prune(double age_s, int limit);

  /// Removes the oldest events of each namespace that has more than `most`. The events about the
  /// namespace itself, such as those of its keys, are displaced only by `most` of their own kind.
  /// So are logins, which displace nothing else. One thread at a time.
  Result<void> Trim(std::int64_t most);

 private:
  Database& database_;
  const NodeId self_;
  std::int64_t trimmed_at_ = 0;  ///< the highest id at the last Trim()
};

/// Returns whether the present actor has caused the same event in the last `age_s` seconds.
Result<bool> WasJustAdded(Session& session, const NewEvent& event, double age_s);

/// Makes `message` fit a column of messages, because it may quote any bytes from outside: replaces
/// invalid UTF-8 and limits its length. If the database refused a message, the failure that it
/// describes would not be recorded.
std::string Storable(std::string_view message);

}  // namespace sf::store
