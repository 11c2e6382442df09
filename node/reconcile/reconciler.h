// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include <mutex>
#include <set>
#include "compute/hypervisor.h"
#include "images/image_cache.h"
#include "node/base/event_loop.h"
#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/worker_pool.h"
#include "node/reconcile/build_check.h"
#include "node/reconcile/images/image_fetcher.h"
#include "node/reconcile/images/snapshot_taker.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/reconcile/instances/move_files.h"
#include "node/reconcile/instances/power_keeper.h"
#include "node/reconcile/job_places.h"
#include "node/reconcile/plan.h"
#include "node/reconcile/stalled_steps.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Maximum number of concurrent jobs of each kind. With more than about two at a time per core,
/// libvirt does not start more domains per second. Removals mostly wait for libvirt, and overlap
/// well.
struct JobLimits {
  std::size_t builds = 4;
  std::size_t removals = 8;
  std::size_t fetches = 4;
  std::size_t snapshots = 2;
  std::size_t copies = 2;    ///< of stored blobs
  std::size_t restarts = 4;  ///< that wait for their guests
  std::size_t arrivals = 4;  ///< the first copies of moves
  std::size_t agents = 5;
  std::size_t file_checks = 4;  ///< two scrubs, a verification and a repair

  /// Enough threads for all of them, and for calls of the API.
  std::size_t threads() const {
    return builds + removals + fetches + snapshots + copies + restarts + arrivals + agents +
           file_checks + 4;
  }
};

/// Makes this node match the rows: compares the desired with the actual state on a worker, gives
/// each action to a worker, and repeats that after every change. Several wake-ups count as one, and
/// a lost wake-up costs at most one period.
///
/// Thread: loop, but for Wake(). Invariant: one gathering at a time, one job per object at a time.
class Reconciler {
 public:
  /// Called on the loop with the findings of each pass, to announce them.
  using Report = std::function<void(const Desired& desired, const Actual& actual)>;

  struct Options {
    EventLoop& loop;
    WorkerPool& workers;
    store::Store& store;
    store::CurrentPicture& rows;
    const ExpiryGuard& expiry;
    compute::Hypervisor& hypervisor;
    images::ImageCache& cache;
    InstanceBuilder& builder;
    PowerKeeper& power;
    RestartKeeper& restarts;
    MoveReceiver& moves;
    Disposal& disposal;
    ImageFetcher& fetcher;
    SnapshotTaker& snapshot_taker;
    BuildCheck& build_check;
    HostSettings settings;
    JobLimits limits;
    Metrics& metrics;
    Report report;
    std::function<void()> on_snapshot;  ///< It follows each job for snapshots. Thread: loop.
  };

  explicit Reconciler(Options options);

  /// Something may have changed. Thread: any.
  void Wake() { gathering_.Wake(); }
  PeriodicJob& job() { return gathering_; }
  /// Call every second. Retries failures, and repeats everything a whole period after the last
  /// pass.
  void Tick() {
    just_failed_.clear();
    if (rows_.away()) steps_.KeepOnly({});  // The outage explains every failure.
    gathering_.Tick();
  }
  /// Begins no new jobs, and ends downloads. The pool's Stop() waits for running jobs.
  void Stop();
  /// Removes the instances without a row at once, for a node that was deleted. It blocks, and no
  /// other job may run.
  Result<void> RemoveStrays();

  /// The last errors of the steps that make no progress, by object. Thread: any.
  std::map<std::string, std::string> Stalls() const {
    return steps_.List(std::chrono::steady_clock::now());
  }
  /// Tells the owners of instances about Stalls(), and clears outdated messages. Thread: worker.
  Result<void> RecordStalls();
  bool HasStallsToRecord() const { return rows_show_stall_ || !Stalls().empty(); }

  /// The passes since the start that made a plan.
  std::uint64_t passes() const { return passes_; }  // any

 private:
  struct Comparison {
    Desired desired;
    Actual actual;
    std::vector<PlannedAction> actions;  ///< that close the difference
    bool waits = false;                  ///< see IsWaiting()
  };

  /// An action, as it is given to a worker.
  struct Job {
    const char* name;  ///< of the action, for the metrics
    JobPlaces* kind;
    std::string key;
    std::function<Result<void>()> work;
    std::string alone_with = {};  ///< the object whose other jobs must wait, if it is not the key
  };

  Result<Actual> Look() const;  // worker
  Comparison Compare(const store::Picture& rows, const Actual& actual,
                     bool is_stale = false) const;                                     // worker
  Result<Comparison> Gather();                                                         // worker
  Result<Comparison> WithoutDatabase(const Actual& actual, const Error& error) const;  // worker
  void OnGathered(const Result<Comparison>& found);
  void OnNoPlan(const Error& error);
  /// Ends the copies that the cluster has given up, because they hold an ending back for too long.
  void StopOverdueSnapshots(const Desired& desired);
  Job JobFor(const PlannedAction& action);
  Job PowerJob(const PowerStep& step);
  Job VerificationJob(const InstanceId& id);
  Job SnapshotJob(const TakeSnapshots& take);
  Job RestartJob(const AdvanceRestart& advance);
  Job RestartJob(const ReceiveMove& receive);
  Job RestartJob(const DropIncoming& drop);
  Result<void> FetchIfNeeded(const std::string& url);  // worker
  void Submit(const Job& job);
  /// Does the job, and counts it.
  Result<void> Do(const Job& job);  // worker
  void OnFinished(const Job& job, const Result<void>& result);
  bool InFlight(const std::string& key) const;

  EventLoop& loop_;
  WorkerPool& workers_;
  store::Store& store_;
  store::CurrentPicture& rows_;
  const ExpiryGuard& expiry_;
  compute::Hypervisor& hypervisor_;
  images::ImageCache& cache_;
  InstanceBuilder& builder_;
  PowerKeeper& power_;
  RestartKeeper& restart_keeper_;
  MoveReceiver& moves_;
  Disposal& disposal_;
  ImageFetcher& fetcher_;
  SnapshotTaker& snapshot_taker_;
  BuildCheck& build_check_;
  const HostSettings settings_;
  const Report report_;
  const std::function<void()> on_snapshot_;

  PeriodicJob gathering_;
  JobPlaces builds_, fetches_, snapshots_, restarts_, arrivals_;
  JobPlaces short_jobs_;  ///< removals, and others that mostly wait for libvirt or the database
  /// These jobs, by name and key, wait for the next tick. Otherwise, one that changes its row
  /// before
  /// it fails would wake its own retry.
  std::set<std::pair<std::string, std::string>> just_failed_;
  StalledSteps steps_;
  bool rows_show_stall_ = false;
  mutable std::mutex verified_mutex_;  // guards verified_
  std::set<InstanceId> verified_;      ///< see Actual::verified
  std::stop_source stop_;
  std::map<InstanceId, std::stop_source> snapshot_stops_;

  Durations passes_took_;
  Count passes_ = 0;  ///< that made a plan
  LastError error_;
  Count passes_failed_ = 0;  ///< that could not read the whole desired or actual state
  ByLabels<Durations> actions_took_;
  ByLabels<Count> actions_;
};

}  // namespace sf::reconcile
