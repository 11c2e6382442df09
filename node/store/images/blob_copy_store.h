// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <vector>

#include "node/model/blob.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The copies of stored blobs and named images: which nodes have one, are making one, or may delete
/// theirs.
///
/// Thread: worker (blocks).
class BlobCopyStore {
 public:
  explicit BlobCopyStore(Database& database) : database_(database) {}

  Result<std::vector<BlobCopies>> List() const;  ///< of each of them, by UUID
  /// The copies on silent nodes do not count, but those on stopped nodes do.
  Result<std::vector<StrandedFile>> StrandedOn(const NodeId& node) const;

  /// `node` begins to copy the blob.
  Result<void> Begin(const BlobId& blob, const NodeId& node);
  /// `node` no longer copies the blob. `here`: it has the file now, which is recorded unless the
  /// blob was deleted meanwhile.
  Result<void> End(const BlobId& blob, const NodeId& node, bool here);

  /// Whether `node` may delete its file: only if `copies` other running, undrained nodes have one,
  /// and no disk on `node` uses it. If so, the file no longer counts, so that `copies` copies
  /// remain even if many nodes ask at once.
  Result<bool> GiveUp(const BlobId& blob, const NodeId& node, std::size_t copies);

 private:
  Database& database_;
};

/// kConflict, in the field "force", names the files in use that would be lost with `node`.
Result<void> CheckHasNoLastCopy(Session& session, const NodeId& node);

}  // namespace sf::store
