// SPDX-License-Identifier: Apache-2.0
// A deleted file leaves its owner's quota at once, but stays on the nodes for an hour. A tenant
// could fill a node that way, so a node that needs space ends these blobs early.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/base/id.h"
#include "node/model/trusted_time.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The size of the files on `node` that EndDeletedBlobs() would end.
Result<std::uint64_t> BytesOfDeletedBlobs(Database& database, const NodeId& node);

/// Replaces the row of each stored blob that nothing needs with a tombstone. A blob without any
/// artifact is either new or a dropped version. Only its age tells which, so it stays without
/// `now`.
Result<void> EndDeletedBlobs(Database& database, std::optional<TrustedTime> now);

/// Keeps EndDeletedBlobs() away from the blobs that a backup has yet to copy. A failure is only
/// logged, because the backup is more important, and leaves out a blob that has ended.
class BackupHold {
 public:
  BackupHold(Database& database, const std::vector<BlobId>& blobs);
  BackupHold(const BackupHold&) = delete;
  BackupHold& operator=(const BackupHold&) = delete;
  ~BackupHold();

 private:
  Result<void> Take(const std::vector<BlobId>& blobs);

  Database& database_;
  std::int64_t until_us_ =
      0;  ///< It ends the hold of a backup that has crashed, and identifies ours.
};

}  // namespace sf::store
