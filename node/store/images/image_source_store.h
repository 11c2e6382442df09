// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/model/blob.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The last answer of an image's source to a node.
struct KnownImage {
  Blob blob;
  std::string etag;
  std::string last_modified;
  double age_s = 0;  ///< since then
};

/// The sources of images, as known to all nodes, and which node is asking a source now.
///
/// Thread: worker (blocks).
class ImageSourceStore {
 public:
  explicit ImageSourceStore(Database& database) : database_(database) {}

  Result<std::optional<KnownImage>> FindUrl(const std::string& url) const;
  /// `digest`: its SHA-256 or SHA-512.
  Result<std::optional<KnownImage>> FindDigest(const std::string& digest) const;
  /// The nodes that have a file of the blob, if the digest of that file is known.
  Result<std::vector<BlobLocation>> Holders(const BlobId& blob) const;

  /// Records the answer of the source of `url`. The blob is found by its sha256.
  Result<void> Record(const std::string& url, const KnownImage& said);

  /// Lets only one node at a time ask the source of `url`, and returns that node: `node`, unless
  /// another one is asking already. Ignores a claim of `gone`.
  Result<NodeId> Claim(const std::string& url, const NodeId& node, const NodeId& gone = {});
  Result<void> Release(const std::string& url, const NodeId& node);
  /// Releases all claims of `node` except those of `urls`.
  Result<void> KeepClaims(const NodeId& node, const std::set<std::string>& urls);

  /// Removes sources whose blob is gone.
  Result<std::int64_t> Reap(int limit);

 private:
  Database& database_;
};

}  // namespace sf::store
