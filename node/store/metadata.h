// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Where the metadata of a type of object is stored. Only literals of this program.
struct MetadataTable {
  std::string_view table;
  std::string_view key_column;
  std::string_view noun;  ///< for messages
  /// Deleted rows stay for an hour and count for no quota, so they may keep only little metadata.
  bool limits_deleted = false;
};
struct Store;

inline constexpr MetadataTable kArtifactMetadata{"artifacts", "uuid", "artifact", true};
inline constexpr MetadataTable kBlobMetadata{"blobs", "uuid", "blob"};
inline constexpr MetadataTable kGroupMetadata{"instance_groups", "uuid", "group"};
inline constexpr MetadataTable kInstanceMetadata{"instances", "uuid", "instance", true};
inline constexpr MetadataTable kInterfaceMetadata{"interfaces", "uuid", "interface", true};
inline constexpr MetadataTable kNamespaceMetadata{"namespaces", "name", "namespace"};
inline constexpr MetadataTable kNetworkMetadata{"networks", "uuid", "network", true};
inline constexpr MetadataTable kNodeMetadata{"nodes", "name", "node"};

/// Sets `key` in the metadata of the object whose key column is `object`, or removes it if `value`
/// is unset. Locks the row, so that concurrent writers of different keys all succeed.
Result<void> UpdateMetadata(Store& store, const MetadataTable& where, const std::string& object,
                            const std::string& key, const std::optional<nlohmann::json>& value);

/// Replaces the value of `key` by what `edit` returns for it, while the row is locked. Null stands
/// for no value. Returns whether the value has changed.
Result<bool> EditMetadata(Store& store, const MetadataTable& where, const std::string& object,
                          const std::string& key,
                          const std::function<nlohmann::json(const nlohmann::json&)>& edit);

/// Does UpdateMetadata() for the metadata that `holder` has for a blob. Before its first change it
/// is `initial`.
Result<void> UpdateBlobMetadata(Store& store, const std::string& blob, const NamespaceId& holder,
                                const nlohmann::json& initial, const std::string& key,
                                const std::optional<nlohmann::json>& value);

/// Call this for an object that was just deleted: see `limits_deleted`.
Result<void> DropLargeMetadata(Session& session, const MetadataTable& where,
                               const std::string& object);

}  // namespace sf::store
