// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <stop_token>
#include <utility>
#include <vector>

#include "node/api/auth/node_token.h"
#include "node/api/forwarding/forward.h"
#include "node/cluster/cluster_view.h"
#include "node/http/message.h"
#include "node/protocols/http_client.h"

namespace sf::api {

/// In a refusal: the nodes that are getting the file.
inline constexpr const char* kReceivers = "X-Receivers";

/// Whether another node calls for itself, and not for a caller of its own. It is then an
/// administrator without a key.
bool IsPeer(const Caller& caller);

/// Reads the files of blobs and of moves from other nodes, for this node itself. Each read has its
/// own token.
///
/// Thread: worker (blocks).
class PeerBlobs {
 public:
  PeerBlobs(NodeId self, ReadClusterKeys keys, ReadCluster cluster, ReadAuthorities authorities)
      : self_(std::move(self)),
        tokens_(self_, std::move(keys)),
        cluster_(std::move(cluster)),
        authorities_(std::move(authorities)) {}

  /// Whether `node` is another one that can probably answer.
  bool CanReach(const NodeId& node) const;

  /// Reads the whole file of `blob` on `node`, which has `bytes`. kNotReady: the node is serving
  /// others. `receivers` are those that get this file from it.
  Result<void> Read(const NodeId& node, const BlobId& blob, std::uint64_t bytes,
                    const http::ByteSink& sink, std::vector<NodeId>& receivers,
                    const std::stop_token& stop) const;

  /// Reads a file of an instance that is moving here from `node`. kConflict if that node refuses.
  Result<void> ReadMovingFile(const NodeId& node, const InstanceId& id, const std::string& move,
                              const std::string& file, const http::ByteSink& sink,
                              const std::stop_token& stop) const;

 private:
  Result<HttpDownload> DownloadFrom(const NodeId& node, const std::string& path) const;

  const NodeId self_;
  const NodeTokens tokens_;  // only signs
  const ReadCluster cluster_;
  const ReadAuthorities authorities_;
};

}  // namespace sf::api
