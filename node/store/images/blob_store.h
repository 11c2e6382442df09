// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/model/blob.h"
#include "node/model/scope.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Equal files are one blob, whoever owns them. So `of` is the only way by which a request may
/// reach a blob: it follows the rows that the caller may read.
struct BlobFilter {
  /// Blobs of the artifacts and agent operations of these namespaces. An empty scope does not even
  /// get shared ones.
  NamespaceScope of = NamespaceScope::All();
  bool or_shared = false;   ///< with `of`: also blobs of shared artifacts
  NamespaceId parent = {};  ///< with `of`: also those that it shares with its children
  std::optional<BlobId> uuid = {};
  std::optional<std::string> sha256 = {};
  std::optional<std::string> sha512 = {};
  std::optional<NodeId> on = {};  ///< a node that has its file
  /// With `of`: only blobs whose bases it selects, too. A shared thin image has private ones.
  bool with_readable_bases = false;
  /// Selects nothing. If it is set, metadata and times are those that this namespace should see.
  NamespaceId reader = {};
  ScopeOf<BlobId> among = ScopeOf<BlobId>::All();
  /// Fills in `instances` and `references`, which reads a row for each of them.
  bool with_users = false;
};

/// A node's own file of a blob.
struct HeldFile {
  std::int64_t bytes = 0;
  std::string sha256 = {};  ///< of the file; empty: not known
  std::string sha512 = {};  ///< of the blob; empty: not known
};

/// The files of blobs that a node has, by the blob's sha256.
struct HeldFiles {
  std::map<std::string, HeldFile> cached;  ///< images from URLs, as qcow2
  std::map<std::string, HeldFile> stored;
};

/// Blobs, and the nodes that have their files. ArtifactStore creates the blobs of images from URLs.
///
/// Thread: HTTP or worker (blocks).
class BlobStore {
 public:
  explicit BlobStore(Database& database) : database_(database) {}

  Result<std::vector<StoredBlob>> List(const BlobFilter& filter) const;
  /// Records that `node` stores a file unchanged, and returns its blob: a new one, with the given
  /// UUID if there is one, or the blob with the same content, which is then a stored one. It counts
  /// as just used, so that it is not reaped before something refers to it. Keeps the blob that it
  /// depends on, and what that one depends on.
  Result<Blob> Store(const NodeId& node, const Blob& given);
  /// Has `node` inspect a stored blob, unless a verdict exists. Returns whether that is news to it.
  Result<bool> RequestInspection(const BlobId& id, const NodeId& node);
  /// Records that a node has made a disk of this size from the blob.
  Result<void> RecordDisk(const BlobId& id, std::uint64_t virtual_bytes);
  /// Records kNoDisk or kFailed. It does not overrule an earlier verdict.
  Result<void> RecordNoDisk(const BlobId& id, Inspection outcome, const std::string& why);

  /// The blobs that a thin snapshot needs besides its own, the nearest first.
  Result<std::vector<Blob>> BasesOf(const BlobId& id) const;
  /// The blobs that Store() has returned since the last call. Does not block.
  std::vector<Blob> TakeStored();

  /// Records that `node` has exactly the files that `list` returns. It is called after the rows
  /// were read, so that a file that arrives meanwhile does not count as missing.
  Result<void> RecordHeld(const NodeId& node, const std::function<Result<HeldFiles>()>& list);

  /// The URL of the first artifact that has this blob; empty if there is none.
  Result<std::string> NameOf(const BlobId& id) const;
  /// Likewise, but only a URL from which the cluster has fetched it. An upload may claim any.
  Result<std::string> SourceOf(const BlobId& id) const;

  /// Those of `digests` that are the sha256 of a stored blob.
  Result<std::set<std::string>> StoredAmong(const std::vector<std::string>& digests) const;

 private:
  Database& database_;
  std::mutex mutex_;  // guards stored_
  std::vector<Blob> stored_;
};

}  // namespace sf::store
