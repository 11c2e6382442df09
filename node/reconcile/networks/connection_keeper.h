// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "net/term_notice.h"
#include "node/base/event_loop.h"
#include "node/base/id.h"
#include "node/base/periodic_job.h"
#include "node/base/result.h"
#include "node/base/worker_pool.h"
#include "node/store/cache/current_picture.h"

namespace sf::reconcile {

/// Sends keepalives to this node's guests when their network gets a new gateway, so that their
/// connections do not hang. See net/guest_connections.h.
///
/// Thread: loop.
class ConnectionKeeper {
 public:
  ConnectionKeeper(EventLoop& loop, WorkerPool& workers, store::CurrentPicture& rows, NodeId self,
                   std::string cluster_id);

  /// Call every second.
  void Tick() { job_.Tick(); }
  PeriodicJob& job() { return job_; }

 private:
  Result<void> Pass();  // worker

  store::CurrentPicture& rows_;
  const NodeId self_;
  const std::string cluster_id_;
  const Result<net::TermSocket> notices_ = net::TermSocket::Open();
  std::uint64_t passes_ = 0;  ///< Only the passes use it.
  PeriodicJob job_;
  LastError error_;
};

}  // namespace sf::reconcile
