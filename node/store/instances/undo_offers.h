// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "node/store/instances/kept_disks_store.h"

// Release 0.7.0 knows no table kept_disks. It offers one predecessor in the columns undo_uuid and
// undo_node of an instance, and marks an expired instance with keeps_disks. Its nodes still read
// and write these during an upgrade, so this file translates in both directions. The next release
// deletes it, its calls and those columns.
namespace sf::store::undo_offers {

/// SQL that is true if the node `n` runs that release.
inline constexpr const char* kIsOlderNode = "(n.knows_schema < 69)";

/// Offers the `newest` kept disks of the instance `current`, or none if that is empty.
Result<void> Write(Session& session, const InstanceId& current, const InstanceId& newest,
                   const NodeId& node);

/// Adds the rows for the offers and deadlines that an older node has recorded. Removes the rows of
/// disks that an older node has erased, because their offer has ended, or has restored.
Result<void> Follow(Session& session, const KeptDisksFilter& filter);

/// Returns whether these columns ask to keep the disks of `id`. It is cheaper than Follow().
Result<bool> AreAbout(Database& database, const InstanceId& id);

/// Asks an older node to put the disks of this expired instance into lost-found for a day.
Result<void> NoteExpiry(Session& session, const InstanceId& id);
/// Adds the row for such disks. Returns false if their instance is no longer known.
Result<bool> AdoptExpired(Session& session, const InstanceId& id,
                          std::optional<std::int64_t> seconds = {});

/// Keeps an older node from erasing the disks that the unfinished restore `heir` was to get.
Result<void> NoteUnfinished(Session& session, const Instance& heir);

/// Keeps older nodes from reaping the instances whose disks are kept. Call it once a minute.
Result<void> ProtectInstances(Database& database);

}  // namespace sf::store::undo_offers
