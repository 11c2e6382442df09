// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <utility>

#include "node/api/auth/auth.h"
#include "node/api/auth/sealed_claims.h"
#include "node/api/auth/used_once.h"
#include "node/base/id.h"
#include "node/base/result.h"
#include "node/http/message.h"

namespace sf::api {

/// Authenticates a call that a node forwards to another one: "Authorization: Node <token>".
///
/// Its claims are the sending node, the receiving node, the namespace and key of the caller, the
/// time, and a nonce. They are sealed with the method, target and body. So a token is valid for one
/// request to one node, with exactly the rights of its caller.
///
/// It is valid once: a node remembers accepted tokens until they have expired. They are valid for
/// kTolerance before and after the time of the node's own clock. `sf-node check` requires each
/// clock to be within 2 s of the database's, so those of two nodes differ by at most 4 s, and the
/// rest is for the transfer. A node that has just started remembers nothing, and could accept a
/// token again that is younger than kTolerance.
///
/// Thread: any.
class NodeTokens {
 public:
  using Time = std::chrono::system_clock::time_point;

  static constexpr std::chrono::seconds kTolerance{10};
  /// More tokens within kTolerance are refused, because no cluster sends so many.
  static constexpr std::size_t kMaxRemembered = 100'000;

  NodeTokens(NodeId self, ReadClusterKeys keys) : self_(std::move(self)), keys_(std::move(keys)) {}

  const NodeId& self() const { return self_; }

  /// The Authorization header for `request` when it is forwarded to `to` for `caller`.
  std::string Sign(const http::Request& request, const Caller& caller, const NodeId& to,
                   Time now) const;

  /// Whether `request` came from a node, or claims to.
  static bool IsIn(const http::Request& request);
  /// The caller for whom it was forwarded. kUnauthorized says what is wrong with its token.
  Result<Caller> Verify(const http::Request& request, Time now);

 private:
  const NodeId self_;
  const ReadClusterKeys keys_;
  // A token from a clock that is ahead can be valid for twice the tolerance.
  UsedOnce used_{2 * kTolerance, kMaxRemembered};
};

}  // namespace sf::api
