// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/model/blob.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// A verification that is younger than this is not repeated before a replica is removed.
inline constexpr std::chrono::hours kVerificationLasts{1};

enum class BlobUse : std::uint8_t {
  kNone,
  kTransfer,  ///< Only agent operations use it, so it is copied only to leave a drained node.
  kLasting,
};

/// The copies of stored blobs and named images: which nodes have one, are making one, or may delete
/// theirs. While a running node is asked to verify a replica, no removal relies on that one.
///
/// Thread: worker (blocks).
class BlobCopyStore {
 public:
  explicit BlobCopyStore(Database& database) : database_(database) {}

  /// The blobs that need replicas, by UUID. With `and_all_of`, also all others of that node.
  Result<std::vector<BlobCopies>> List(const NodeId& and_all_of = {}) const;
  Result<BlobCopies> Find(const BlobId& blob) const;  ///< kNotFound
  Result<BlobUse> UseOf(const BlobId& blob) const;
  /// The blobs that `node` has begun or was asked to copy, whatever their use.
  Result<std::vector<BlobId>> ComingTo(const NodeId& node) const;
  /// The digests of the files on `node` that a difference or a thin image adds to.
  Result<std::vector<std::string>> BasesOn(const NodeId& node) const;
  /// The copies on silent nodes do not count, but those on stopped nodes do.
  Result<std::vector<StrandedFile>> StrandedOn(const NodeId& node) const;

  /// `node` begins to copy the blob, or is asked to.
  Result<void> Begin(const BlobId& blob, const NodeId& node);
  /// `node` no longer copies the blob. `here`: it has the file now, which is recorded unless the
  /// blob was deleted meanwhile.
  Result<void> End(const BlobId& blob, const NodeId& node, bool here);

  /// Whether `node` may delete its file: only if `copies` other running, undrained nodes have one,
  /// and no disk on `node` uses it. If so, the file no longer counts, so that `copies` copies
  /// remain even if many nodes ask at once.
  Result<bool> GiveUp(const BlobId& blob, const NodeId& node, std::size_t copies);

  /// Asks the holders of the blob other than `node` to verify their replicas, unless they were
  /// asked recently. Returns whether that is news to one of them.
  Result<bool> AskToVerify(const BlobId& blob, const NodeId& node);
  /// Asks all its holders, except those that were asked within `recent`, or are still verifying.
  Result<void> AskAllToVerify(const BlobId& blob, std::chrono::seconds recent);
  /// The running nodes that have yet to verify their replica of the blob.
  Result<std::vector<NodeId>> Verifying(const BlobId& blob) const;
  /// The blobs that `node` should verify, each with the time of the request.
  Result<std::map<BlobId, std::int64_t>> ToVerify(const NodeId& node) const;
  /// A later request than that of `asked_us` stays open.
  Result<void> RecordVerified(const BlobId& blob, const NodeId& node, std::int64_t asked_us);

  /// A client has got bytes of a damaged replica.
  Result<void> RecordBadDownload(const BlobId& blob);
  /// Whether that has happened within the last day.
  Result<bool> HadBadDownload(const BlobId& blob) const;

 private:
  Database& database_;
};

/// Asks the other holders of the files that `node` has to verify their replicas, unless they were
/// asked within `recent`.
Result<void> AskToVerifyFilesOf(Session& session, const NodeId& node, std::chrono::seconds recent);

/// kConflict, in the field "force", names the files in use that would be lost with `node`.
Result<void> CheckHasNoLastCopy(Session& session, const NodeId& node);

}  // namespace sf::store
