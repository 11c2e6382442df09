// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/store/sql/database.h"

namespace sf::store {

// A row can vanish although nobody asked for that, as in a restore. So nodes need proof before they
// delete the files of an object without a row. See node/reconcile/disposal.h.

/// Ends the sentence that tells an owner what becomes of disks that are not deleted.
inline constexpr const char* kGoToLostFound =
    "go to lost-found, from where an administrator can export them";

/// Records that an instance, a stored blob or a key, by UUID, SHA-256 or nonce, has ended at its
/// owner's wish.
Result<void> AddTombstone(Session& session, const std::string& object);
Result<void> RemoveTombstone(Session& session, const std::string& object);
/// Returns whether a tombstone was recorded within the last `age_s` seconds.
Result<bool> HasTombstone(Database& database, const std::string& object, double age_s = 1e10);
Result<std::int64_t> PruneTombstones(Database& database, double age_s, int limit);

/// Records that changes may have been lost just now. Owners may have moved the deadlines that the
/// rows have, so these deadlines no longer prove that an owner wants a deletion. It works with each
/// schema that has deadlines.
Result<void> DistrustDeadlines(Database& database);
/// Returns whether a stopped restore is older than the last DistrustDeadlines(), so that its row
/// may lack a start.
Result<bool> MayLackChanges(Database& database, const std::string& instance);
/// This SQL condition is true if the deadline in a row of `instances` is distrusted.
inline constexpr const char* kDeadlineIsDistrusted =
    "created_at < COALESCE((SELECT value + 0 FROM cluster WHERE name = 'restored_at'), 0)";

}  // namespace sf::store
