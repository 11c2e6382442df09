// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/base/event_loop.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/base/worker_pool.h"
#include "node/store/cache/current_picture.h"
#include "node/store/event_store.h"

namespace sf::reconcile {

/// Finds what cuts this node's guests off from a LAN although its bridge is in order: another host
/// at the same address, and a firewall that sees bridged packets. It changes nothing, and no build
/// waits for it.
///
/// An address is probed once, when its row appears. Later, the guest may be probing it itself, and
/// would take ours for a conflict.
///
/// Thread: loop, unless noted.
class LanWatch {
 public:
  LanWatch(EventLoop& loop, WorkerPool& workers, store::CurrentPicture& rows,
           store::EventStore& events, NodeId self);

  /// The rows or the host's filters may have changed. Thread: any.
  void Wake() { job_.Wake(); }
  PeriodicJob& job() { return job_; }
  void Stop() { job_.Stop(); }

  /// Names the rule of the host's firewall that drops the guests' packets, if any. Thread: any.
  std::string FilterProblem() const { return *filter_problem_.Read(); }

 private:
  /// An address that the cluster uses on a LAN.
  struct Use {
    std::string bridge;
    IpAddress address;
    std::string mac;
    auto operator<=>(const Use&) const = default;
  };
  /// For each use, the event that would report its conflict, without its warning.
  using Uses = std::map<Use, NewEvent>;

  // These run on a worker.
  Result<void> Pass();
  Result<void> CheckFilter(const std::map<std::string, Netblock>& bridges);
  Result<void> ProbeNew(const Uses& uses);
  Result<void> Probe(const std::string& bridge, const Uses& uses);

  store::CurrentPicture& rows_;
  store::EventStore& events_;
  const NodeId self_;
  std::optional<std::set<Use>> seen_;  ///< Only the passes use it. It is unset before the first.
  Published<std::string> filter_problem_;
  PeriodicJob job_;
  LastError error_;
};

}  // namespace sf::reconcile
