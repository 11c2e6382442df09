// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>

#include "node/base/request_scope.h"
#include "node/store/event_store.h"

namespace sf::api {

/// Collects the events of logins in memory, so that no login waits for the database or needs it.
///
/// Thread: any.
class LoginLog {
 public:
  using Clock = std::chrono::steady_clock;

  /// Scripts log in for every command, so a key at one address gets one event in this time.
  static constexpr std::chrono::hours kRepeatPeriod{1};
  /// The failures of a namespace get one event in this time, with their number.
  static constexpr std::chrono::minutes kFailurePeriod{10};

  /// A session of the page always gets an event.
  void NoteSuccess(const Actor& actor, bool is_session, Clock::time_point now);
  /// `name_space` must exist, so that strangers cannot fill the memory.
  void NoteFailure(const NamespaceId& name_space, const std::string& address);

  bool HasDue(Clock::time_point now) const;
  /// Keeps what it could not save. Thread: one worker (blocks).
  Result<void> Save(store::EventStore& events, Clock::time_point now);

 private:
  struct Failures {
    std::int64_t count = 0;
    std::string last_address = {};
    Clock::time_point due = Clock::time_point::min();

    bool IsDue(Clock::time_point now) const { return count > 0 && due <= now; }
  };

  Result<void> SaveSuccesses(store::EventStore& events);
  Result<void> SaveFailures(store::EventStore& events, Clock::time_point now);

  mutable std::mutex mutex_;  // guards all below
  std::deque<Actor> unsaved_;
  std::map<std::string, Clock::time_point> last_noted_;  ///< by namespace, key and address
  std::map<NamespaceId, Failures> failures_;
};

}  // namespace sf::api
