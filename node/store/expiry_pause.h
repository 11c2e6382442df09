// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "node/base/id.h"
#include "node/store/sql/database.h"

// While a clock may be wrong, nothing is deleted for its age. The setting expiry_pause has the
// seconds of uptime for which that still holds. See node/reconcile/expiry_guard.h.
//
// Thread: worker (blocks).
namespace sf::store {

/// A clock that differs from the database's by more than this is wrong.
inline constexpr std::chrono::minutes kMaxClockError{1};
/// A larger error pauses expiry for a day.
inline constexpr std::chrono::hours kFarClockError{1};

/// Makes the pause last for at least this long.
Result<void> PauseExpiry(Database& database, std::chrono::seconds time);
/// Makes the pause last for at most this long.
Result<void> LimitExpiryPause(Database& database, std::chrono::seconds time);
Result<void> ShortenExpiryPause(Database& database, std::chrono::seconds elapsed);
/// Returns 0 if there is no pause.
Result<std::chrono::seconds> ReadExpiryPause(Database& database);

/// Records that the database's clock agrees with a time server now.
Result<void> NoteClockConfirmed(Database& database);
/// Returns whether that was recorded within `age` of the last heartbeat of any node.
Result<bool> WasClockConfirmed(Database& database, std::chrono::seconds age);

/// The times since the last heartbeat, by the database's clock. They are 0 if there was none.
struct Silence {
  std::chrono::seconds of_node;
  std::chrono::seconds of_cluster;
  std::chrono::seconds until;  ///< the time of that clock, since 1970
};
Result<Silence> ReadSilence(Database& database, const NodeId& node);

}  // namespace sf::store
