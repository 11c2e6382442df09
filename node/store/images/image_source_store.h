// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/model/blob.h"
#include "node/store/sql/database.h"
#include "node/types/reach.h"

namespace sf::store {

/// The last answer of an image's source to a node.
struct KnownImage {
  Blob blob;
  std::string etag;
  std::string last_modified;
  double age_s = 0;                     ///< since then
  std::vector<std::string> route = {};  ///< see images::Route
};

/// A namespace that has an artifact of a URL, or an instance that needs it.
struct ImageUser {
  NamespaceId name_space;
  Reach reach;
  bool is_waiting = false;  ///< for the node that has asked
};

/// The sources of images, as known to all nodes, and which node is asking a source now.
///
/// Thread: worker (blocks).
class ImageSourceStore {
 public:
  explicit ImageSourceStore(Database& database) : database_(database) {}

  /// If `url` ends with a checksum, the answer is one that matched it.
  Result<std::optional<KnownImage>> FindUrl(const std::string& url) const;
  /// The nodes that have a file of the blob, if the digest of that file is known.
  Result<std::vector<BlobLocation>> Holders(const BlobId& blob) const;

  /// The route of the last answer for `url`. Empty if it is unknown.
  Result<std::vector<std::string>> RouteOf(const std::string& url) const;
  /// These three take or return the URLs of artifacts, which may end with a digest.
  Result<std::vector<ImageUser>> UsersOf(const std::string& source_url, const NodeId& node) const;
  Result<bool> IsShared(const std::string& source_url) const;  ///< by system, with everybody
  /// The images that namespaces with a limited reach have fetched.
  Result<std::set<std::pair<NamespaceId, std::string>>> ListOfLimited() const;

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
