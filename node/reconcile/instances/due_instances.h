// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <vector>

#include "node/cluster/cluster_view.h"
#include "node/model/trusted_time.h"
#include "node/store/cache/current_picture.h"
#include "node/store/instances/instance_store.h"

namespace sf::reconcile {

/// Has the instances deleted whose time is over, and returns their nodes. Each node does this for
/// its own instances. The housekeeper also does it for those of nodes that are away, which remove
/// them when they are back.
///
/// Thread: worker.
std::vector<NodeId> DeleteDue(store::InstanceStore& instances, const store::FreshRows& rows,
                              TrustedTime now, const ClusterView& view, const NodeId& self);

/// Finds the leases that nobody has renewed for 90 s, during which the database was writable
/// without a break. It needs no clock but the steady one of this host.
class LeaseWatch {
 public:
  using Clock = std::chrono::steady_clock;
  using Leases = std::map<InstanceId, std::int64_t>;
  static constexpr std::chrono::seconds kLease{90};

  /// A write has failed.
  void Reset() { seen_.clear(); }
  /// A write has succeeded, and `leases` were read after it. Returns those that have expired.
  Leases Expired(const Leases& leases, Clock::time_point now);

 private:
  std::map<Leases::value_type, Clock::time_point> seen_;  ///< first
  Clock::time_point last_;
};

/// Has the instances with these leases deleted, and returns their nodes. Thread: worker.
std::vector<NodeId> DeleteExpired(store::InstanceStore& instances, const store::FreshRows& rows,
                                  const LeaseWatch::Leases& expired);

}  // namespace sf::reconcile
