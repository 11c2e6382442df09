// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/guest_door.h"
#include "node/base/event_loop.h"
#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/base/worker_pool.h"
#include "node/reconcile/expiry_guard.h"
#include "node/reconcile/groups/group_plan.h"
#include "node/reconcile/groups/port_health.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Keeps all groups as they are wanted, on the node that serves the networks. Only writes rows: the
/// members' nodes do the work, as for every instance.
///
/// Thread: loop, but for Wake().
class GroupKeeper {
 public:
  struct Steps {
    /// Creates member number `number`.
    std::function<Result<void>(const Group&, std::int64_t number, const Tenure&)> make;
    /// Whether a successor could be made if this member were gone. kNotReady: not known yet.
    std::function<Result<void>(const Group&, const Instance&, const Tenure&)> rehearse;
    std::function<void(const NodeId&)> wake;
    /// Which members are ready has changed: new connections go to others.
    std::function<void()> redirect;
    /// See net::AreOpen().
    std::function<std::vector<net::PortState>(const std::vector<net::GuestPort>&)> are_open;
  };

  struct Options {
    EventLoop& loop;
    WorkerPool& workers;
    store::Store& store;
    store::CurrentPicture& rows;
    const ExpiryGuard& expiry;
    Steps steps;
    Metrics& metrics;
  };

  explicit GroupKeeper(Options options);

  /// Groups or members may have changed. Thread: any.
  void Wake() { job_.Wake(); }
  PeriodicJob& job() { return job_; }
  /// Call every second, with the tenure of this node if it has one.
  void Tick(const std::optional<Tenure>& tenure);
  void Stop() { job_.Stop(); }

 private:
  using Clock = std::chrono::steady_clock;
  /// After a failure, the next attempt waits, and longer each time. A change of the group ends
  /// that.
  struct Pause {
    std::string wish;
    std::chrono::seconds length{};
    Clock::time_point until{};
    std::string problem = {};
  };

  /// A warm pool is kInUse if it lacks members only because jobs have taken them.
  enum class Outcome { kComplete, kIncomplete, kInUse };

  /// Returns whether to look again soon.
  bool Pass();
  /// Of all members whose groups want to know it.
  std::map<InstanceId, net::PortState> Probe(const store::Picture& rows) const;
  Outcome Keep(const Group& group, const store::Picture& rows, const Tenure& tenure);
  Result<void> MakeMissing(const Group& group, const GroupPlan& plan, const Tenure& tenure);
  Result<void> Follow(const Group& group, const GroupPlan& plan,
                      const std::vector<Instance>& members, const Tenure& tenure);
  /// Makes a published port the health check, if a member answers there. kNotReady: plan again.
  Result<void> AdoptPort(const Group& group, const std::vector<Instance>& members);
  Result<void> End(const Group& group, const std::vector<Instance>& members,
                   const std::vector<InstanceId>& ending, const std::string& why);
  /// Records which members pass the test of the group, also in `members`.
  void Test(const Group& group, std::vector<Instance>& members);

  store::Store& store_;
  store::CurrentPicture& rows_;
  const ExpiryGuard& expiry_;
  const Steps steps_;
  Published<std::optional<Tenure>> tenure_;  ///< written on the loop
  // Of the passes:
  std::map<GroupId, Pause> pauses_;
  PortHealth ports_;
  std::uint64_t changes_ = 0;       ///< of the rows in the last pass
  Clock::time_point changed_ = {};  ///< when they had last changed
  ByLabels<Count> counts_;
  Count& incomplete_ = counts_[{{"state", "incomplete"}}];
  Count& in_use_ = counts_[{{"state", "in_use"}}];
  PeriodicJob job_;
};

}  // namespace sf::reconcile
