// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/model/event.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Selects events. Unset fields match all.
struct EventFilter {
  std::optional<std::string> object_type = {}, object = {}, type = {};
  std::optional<std::string> name = {};  ///< or the UUID of the object
  std::optional<NamespaceId> name_space = {};
  bool also_deleted =
      false;  ///< the namespace may have been deleted; of several, the last one counts
  std::optional<std::int64_t> since = {};   ///< seconds since the epoch
  std::optional<std::int64_t> before = {};  ///< the id of an event
  std::int64_t limit = 100;
};

/// The events of objects, for their owners. An event is written in the same transaction as the
/// change that it reports, if there is one, and outlives its object.
///
/// Thread: HTTP or worker (blocks).
class EventStore {
 public:
  EventStore(Database& database, NodeId self) : database_(database), self_(std::move(self)) {}

  Result<void> Add(const Event& event);
  Result<void> Add(Session& session, const Event& event);
  Result<std::vector<Event>> List(const EventFilter& filter) const;  ///< newest first

  /// Removes up to `limit` events older than `age_s` seconds.
  Result<std::int64_t> Prune(double age_s, int limit);

  /// Removes the oldest events of each namespace that has more than `most`. The events about the
  /// namespace itself, such as those of its keys, are displaced only by `most` of their own kind.
  /// One thread at a time.
  Result<void> Trim(std::int64_t most);

 private:
  Database& database_;
  const NodeId self_;
  std::int64_t trimmed_at_ = 0;  ///< the highest id at the last Trim()
};

/// Returns whether the present actor has caused the same event in the last `age_s` seconds.
Result<bool> WasJustAdded(Session& session, const Event& event, double age_s);

/// Makes `message` fit a column of messages, because it may quote any bytes from outside: replaces
/// invalid UTF-8 and limits its length. If the database refused a message, the failure that it
/// describes would not be recorded.
std::string Storable(std::string_view message);

}  // namespace sf::store
