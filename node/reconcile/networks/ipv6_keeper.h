// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "net/ipv6_forwarding.h"
#include "net/uplink.h"
#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/cluster/cluster_view.h"
#include "node/store/cache/current_picture.h"

namespace sf::reconcile {

/// Makes this host forward IPv6 while any network has IPv6 and NAT. Every node does so, because it
/// answers public ports, and may become the network node.
///
/// Thread: any.
class Ipv6Keeper {
 public:
  struct Options {
    NodeId self;
    EventLoop& loop;
    WorkerPool& workers;
    const store::CurrentPicture& rows;
    ReadCluster cluster;
    net::Ipv6Forwarding forwarding;
    const Published<net::Uplink>& uplink;
    Metrics& metrics;
  };

  explicit Ipv6Keeper(Options options);

  /// Call after each pass over the meshes.
  void Wake() { job_.Wake(); }
  PeriodicJob& job() { return job_; }
  void Stop() { job_.Stop(); }

  /// Returns why IPv6 does not pass this node although it should, or an empty text.
  std::string problem() const { return *problem_.Read(); }

 private:
  Result<void> Keep();  // worker

  Options options_;
  Published<std::string> problem_;
  PeriodicJob job_;
};

}  // namespace sf::reconcile
