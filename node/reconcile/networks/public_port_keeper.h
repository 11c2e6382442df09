// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>

#include "net/public_ports.h"
#include "net/uplink.h"
#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/cluster/cluster_view.h"
#include "node/store/cache/current_picture.h"

namespace sf::reconcile {

/// Returns the public ports in `rows` that the cluster still offers, and the nodes that answer
/// them.
net::WantedPublicPorts DescribePublicPorts(const store::Picture& rows, const ClusterView& view);

/// Makes this node answer the public ports. It uses the last rows and never waits for the database,
/// so it follows a take-over even while the database is away.
///
/// Thread: loop, except for problem().
class PublicPortKeeper {
 public:
  struct Options {
    NodeId self;
    EventLoop& loop;
    WorkerPool& workers;
    const store::CurrentPicture& rows;
    ReadCluster cluster;
    const Published<net::Uplink>& uplink;
    net::PublicPorts ports;
    Metrics& metrics;
    std::function<void(const NodeId&)> wake;
  };

  explicit PublicPortKeeper(Options options);

  void Wake() { job_.Wake(); }
  PeriodicJob& job() { return job_; }
  /// Call every second.
  void Tick();
  void Stop() { job_.Stop(); }

  /// Returns why this node does not answer a public port, or an empty text if it answers all.
  /// Thread: any.
  std::string problem() const { return *problem_.Read(); }

 private:
  void Keep();  // It runs on a worker.

  const NodeId self_;
  const store::CurrentPicture& rows_;
  const ReadCluster cluster_;
  const Published<net::Uplink>& uplink_;
  const std::function<void(const NodeId&)> wake_;
  net::PublicPorts ports_;            // Only the worker uses it.
  net::PortMap<IpAddress> gateways_;  // Only the worker uses it.
  NodeId holder_;
  Published<std::string> problem_;
  PeriodicJob job_;
};

}  // namespace sf::reconcile
