// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "node/api/auth/node_token.h"
#include "node/api/router.h"
#include "node/api/slots.h"
#include "node/cluster/cluster_view.h"
#include "node/protocols/http_client.h"

namespace sf::api {

/// The authorities that this node trusts for other nodes, in PEM; empty: those of the system.
using ReadAuthorities = std::function<std::shared_ptr<const std::string>()>;

/// The URL of the API of `node`, with http or https as it has announced. kUnavailable, with its
/// name and state, if it probably cannot answer.
Result<std::string> ApiUrlOf(const ClusterView& cluster, const NodeId& node);

/// Forwards a call that only one node can answer, as the same HTTP request to that node's API, and
/// returns its answer unchanged. The other node gets the caller from a NodeToken and checks their
/// rights itself. It never forwards a call again.
///
/// An HTTP thread that waits for another node has a deadline, and at most `limit`
/// threads wait at once. Otherwise, all threads of two nodes could wait for each other.
///
/// Thread: HTTP.
class Forward {
 public:
  /// Longer than the other node's own deadline (LocalInstances), so that its error message arrives.
  static constexpr std::chrono::seconds kDeadline{40};
  static constexpr std::chrono::seconds kConnectDeadline{3};
  static constexpr std::size_t kMaxReply = std::size_t{64} << 20;

  Forward(const NodeTokens& tokens, ReadCluster cluster, ReadAuthorities authorities,
          std::ptrdiff_t limit)
      : tokens_(tokens),
        cluster_(std::move(cluster)),
        authorities_(std::move(authorities)),
        free_(limit) {}

  /// The answer of `node` to `call`, whatever its status. kUnavailable, with the node's name, if it
  /// does not answer or rejects this node's token, and for a call that was forwarded already.
  Result<http::Response> To(const NodeId& node, const Call& call);

  /// Returns the request that To() sends.
  Result<HttpRequest> Onward(const NodeId& node, const http::Request& request,
                             const Caller& caller) const;

  /// The body, of exactly `bytes`, with which `node` answers `call`. It is passed on in pieces
  /// after this returns. The errors are those of To().
  Result<http::BodyStream> Stream(const NodeId& node, const Call& call, std::uint64_t bytes);

  /// The answer of `node` to a request to switch to WebSocket. If it agrees, the connection to it
  /// is the answer's tunnel.
  Result<http::Response> Switch(const NodeId& node, const http::Request& request);

  /// Whether `node` can probably answer.
  bool CanReach(const NodeId& node) const { return ApiUrlOf(*cluster_(), node).has_value(); }

  const Slots& slots() const { return free_; }

 private:
  Result<void> PassThrough(const NodeId& node, const HttpDownload& download,
                           const http::ByteSink& sink);

  const NodeTokens& tokens_;
  const ReadCluster cluster_;
  const ReadAuthorities authorities_;
  Slots free_;
};

/// Makes another node's answer that of this node.
http::Response ToResponse(HttpResponse answer);

}  // namespace sf::api
