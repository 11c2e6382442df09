// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <mutex>
#include <optional>

#include "node/api/forwarding/forward.h"

namespace sf::api {

/// Passes a change from a node that is far from the database to the node on the database's host.
/// So its statements, and the locks that they hold, take no round trips between the machines.
///
/// This needs no slot of Forward, because the other node answers without asking a third. The wait
/// ends when gossip finds that node unreachable.
///
/// Thread: HTTP.
class Delegation {
 public:
  Delegation(const store::Database& database, const store::CurrentPicture& rows,
             const Forward& forward, ReadCluster cluster, bool https)
      : database_(database),
        rows_(rows),
        forward_(forward),
        cluster_(std::move(cluster)),
        https_(https) {}

  /// Returns the other node's answer, or nothing if this node must answer itself. kUnavailable if
  /// the other node may have made the change, so that none is made twice.
  Result<std::optional<http::Response>> Try(const Route& route, const http::Request& request,
                                            const Caller& caller);

 private:
  using Clock = std::chrono::steady_clock;

  /// A node whose API was out of reach is passed over for a while, or until it has restarted.
  struct Pause {
    NodeId node;
    double alive_since = 0;
    Clock::time_point until;
  };

  std::optional<MemberView> Choose();
  void PassOver(const MemberView& member, const Error& error);

  const store::Database& database_;
  const store::CurrentPicture& rows_;
  const Forward& forward_;
  const ReadCluster cluster_;
  const bool https_;
  std::mutex mutex_;  ///< It guards pause_.
  Pause pause_;
};

}  // namespace sf::api
