// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "node/model/instance.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Records the progress of restarts, and reserves what their successors need.
///
/// The two nodes of a move take turns by its state. So each call that takes the instance as its
/// caller has `seen` it returns kConflict unless the row still has that restart in that state.
///
/// Thread: HTTP or worker (blocks).
class RestartStore {
 public:
  RestartStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// Within Store::Together(), keeps others from taking the quota of `old` or the capacity of
  /// `node`. A rehearsal of the replacement then holds until the commit.
  Result<void> LockResources(const Instance& old, const NodeId& node);
  /// After that, records `restart`, and reserves what the rehearsed `successor` has got.
  Result<void> Begin(const Instance& old, const Instance& successor, const Restart& restart);

  /// kNotReady while a snapshot is in progress.
  Result<void> Advance(const Instance& seen, RestartState next);
  /// Records that the guest is about to be asked to shut down, and has so much time for that.
  Result<void> RecordShutdown(const Instance& seen, bool was_on, std::chrono::seconds time);
  /// Gives the copy more time. `is_new_attempt` counts, so that a copy cannot fail for ever.
  Result<void> RecordProgress(const Instance& seen, std::uint64_t bytes, std::uint64_t total_bytes,
                              bool is_new_attempt);
  /// Its owner has switched it off, so the guest stays off after the restart.
  Result<void> StayOff(const InstanceId& id);
  /// -> reverting. Its node then lets it run on as it was.
  Result<void> Abandon(const Instance& seen, const std::string& error);
  /// Within Store::Together(), frees the reservation for the replacement. Returns the locked row.
  Result<Instance> Finish(const Instance& seen);

  /// Forgets the moves that a drain of `node` has requested, unless they have begun.
  Result<void> CancelDrain(const NodeId& node);
  /// Abandons all restarts in a backup, because their files have changed since.
  Result<void> AbandonAll();

 private:
  /// `change` gets the restart of the locked row, and the database's time.
  Result<void> Update(const Instance& seen,
                      const std::function<Result<void>(Session&, Restart&, double now)>& change);

  Database& database_;
  EventStore& events_;
};

/// Abandons the restart of an instance that fails or ends, if it has one.
Result<void> AbandonRestart(Session& session, const InstanceId& id, const std::string& error);

/// Writes the restart of a row that is locked or new.
Result<void> WriteRestart(Session& session, const InstanceId& id,
                          const std::optional<Restart>& restart);

/// Returns a digest that changes with any address or port of `instance`.
std::string DigestOfInterfaces(const Instance& instance);

}  // namespace sf::store
