// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// A namespace leaves these files behind on the way to something else. They do not count for its
/// quota, which may fit its instances exactly. But each kind may be only as large as that quota.
enum class Leftover : std::uint8_t {
  kLostDisks,     ///< These are in lost-found.
  kAgentFiles,    ///< Operations of agents have carried these.
  kFetchedFiles,  ///< These came from URLs, and are no disk images.
};

/// Returns how many more bytes of this kind the namespace may leave, or nothing if it has no limit.
/// Returns kNoCapacity if that is less than `needed`.
Result<std::optional<std::int64_t>> RoomFor(Session& session, const NamespaceId& name,
                                            Leftover kind, std::int64_t needed = 0);

/// Fails as RoomFor() does with kAgentFiles, but is cheaper far from the limit.
Result<void> CheckRoomForAgentFile(Database& database, const NamespaceId& name, std::int64_t bytes);

/// If the failed `snapshot` was requested within the last hour, the disks of its instance go to
/// lost-found when that ends. Returns whether they will.
Result<bool> KeepDisksFor(Database& database, const BlobId& snapshot);

/// Records the bytes that each namespace has in the lost-found of `node`.
Result<void> RecordLostDisks(Database& database, const NodeId& node,
                             const std::map<NamespaceId, std::uint64_t>& bytes);

}  // namespace sf::store
