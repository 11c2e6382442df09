// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/format.h>

#include <string_view>

#include "node/base/result.h"

namespace sf::store {

/// A table with the column lock_count.
struct LockableTable {
  std::string_view name;
  std::string_view key_column;
  bool has_changed_at = false;  ///< A lock keeps that time, or all nodes would read the row again.
  /// A dry run may take seconds, in which it must not hold up heartbeats and other requests.
  bool is_locked_in_dry_run = true;
};

inline constexpr LockableTable kArtifactRows{"artifacts", "uuid"};
inline constexpr LockableTable kBlobRows{"blobs", "uuid"};
inline constexpr LockableTable kGroupRows{"instance_groups", "uuid"};
inline constexpr LockableTable kInstanceRows{"instances", "uuid", true};
inline constexpr LockableTable kInterfaceRows{"interfaces", "uuid", true};
inline constexpr LockableTable kKeptDisksRows{"kept_disks", "uuid"};
inline constexpr LockableTable kNamespaceRows{"namespaces", "name", true, false};
inline constexpr LockableTable kNetworkRows{"networks", "uuid", true};
inline constexpr LockableTable kNodeRows{"nodes", "name", false, false};

/// Locks a row, if it exists, until the transaction ends. Call it before reading what the lock
/// protects. `within` is a Session, or a nested Database.
///
/// SELECT ... FOR UPDATE locks only on one host of a Galera cluster, which detects a conflict only
/// if both transactions write the same row. So that statement suffices only for a row that the
/// transaction goes on to change. This function writes the row, and the later commit is retried.
Result<void> LockRow(auto& within, const LockableTable& table, const auto& key) {
  if (within.rehearses() && !table.is_locked_in_dry_run) return {};
  TRY(within.Execute(
      fmt::format("UPDATE {} SET lock_count = lock_count + 1{} WHERE {} = ?", table.name,
                  table.has_changed_at ? ", changed_at = changed_at" : "", table.key_column),
      key));
  return {};
}

}  // namespace sf::store
