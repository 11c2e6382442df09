// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/model/upload.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The uploads in progress, and the node of each. Thread: HTTP or worker (blocks).
class UploadStore {
 public:
  explicit UploadStore(Database& database) : database_(database) {}

  /// A new one on `node`. kNoCapacity if `name_space` already has `most`.
  Result<Upload> Create(const NamespaceId& name_space, const NodeId& node, std::int64_t most);
  /// Takes room for so many bytes in all, in the quota of `upload.counts_for`. kNoCapacity.
  Result<void> Claim(Upload& upload, std::int64_t bytes);
  Result<Upload> Find(const UploadId& id) const;  ///< kNotFound
  Result<std::vector<Upload>> On(const NodeId& node) const;
  /// Those of `name_space`, or all; the oldest first.
  Result<std::vector<Upload>> List(const std::optional<NamespaceId>& name_space) const;
  /// Idempotent.
  Result<void> Delete(const UploadId& id);

 private:
  Database& database_;
};

}  // namespace sf::store
