// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <stop_token>
#include <vector>

#include "node/base/event_loop.h"
#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/worker_pool.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/reconcile/images/image_fetcher.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Keeps the wanted number of copies of each stored blob and named image, as far as this node can:
/// plans, makes its copies, a few at a time, and plans again. Several wake-ups count as one, and a
/// lost wake-up costs at most one period.
///
/// A plan reads all blobs, so a new blob does without one: its node asks others to copy it.
///
/// Thread: loop, but for Wake(). Invariant: one look at a time, one job per blob at a time.
class CopyKeeper {
 public:
  struct Options {
    EventLoop& loop;
    WorkerPool& workers;
    store::Store& store;
    BlobShelf& shelf;
    ImageFetcher& fetcher;
    std::size_t most_copies = 0;
    std::function<void()> on_plan;  ///< Thread: loop.
    Metrics& metrics;
  };

  explicit CopyKeeper(Options options);

  /// Blobs, nodes or their files may have changed. Frequent calls are combined. Thread: any.
  void Wake();
  /// Another node may have asked for a copy. If not, this does Wake().
  void OnNudge() { hearing_.Begin(); }
  /// Offers the files of a snapshot now, and not at the next tick.
  void OnSnapshotTaken() { following_.Begin(); }
  PeriodicJob& job() { return looking_; }
  /// Call every second. Plans if there was a reason, and at the latest a whole period after the
  /// last time.
  void Tick();
  /// Begins no new copies, and ends those in progress.
  void Stop();

  /// Stored blobs of the cluster whose nodes are all away.
  std::uint64_t out_of_reach() const { return out_of_reach_; }  // any
  /// Stored blobs of the cluster that have lacked a copy for minutes.
  std::uint64_t overdue() const { return overdue_; }  // any

 private:
  /// The last failure to copy a blob. It is not retried at once, so that other blobs get their
  /// turn.
  struct Failure {
    LastError error = {};
    int again_at = 0;
  };

  using Clock = std::chrono::steady_clock;

  struct NewBlob {
    Clock::time_point stored_at;
    Clock::time_point due;
    bool was_offered = false;
  };

  PeriodicJob::Finish FollowNewBlobs();  // worker
  /// Returns whether it must be looked at again.
  bool Follow(const BlobId& id, NewBlob& blob);  // worker
  PeriodicJob::Finish HearRequests();            // worker
  void CopyRequested();
  PeriodicJob::Finish Look();  // worker
  void OnLooked(const Result<CopyPlan>& plan);
  void CountOverdue(const std::set<BlobId>& too_few);
  void Copy(const BlobId& blob);
  Result<void> Bring(const BlobId& blob);  // worker
  void OnCopied(const BlobId& blob, const Result<void>& copied);

  EventLoop& loop_;
  WorkerPool& workers_;
  store::Store& store_;
  BlobShelf& shelf_;
  ImageFetcher& fetcher_;
  const std::size_t most_copies_;
  const std::function<void()> on_plan_;

  PeriodicJob looking_;
  PeriodicJob following_;
  PeriodicJob hearing_;
  /// Blobs that were stored here, and still lack a use or a replica. Of following_.
  std::map<BlobId, NewBlob> new_blobs_;
  int ticks_ = 0;
  int looked_at_ = 0;                       ///< in ticks
  std::atomic<std::uint64_t> digests_ = 0;  ///< late digests of images at the last look
  std::map<NodeId, bool> drained_;          ///< at the last tick
  std::vector<BlobId> requested_;           ///< by other nodes, until the end of the first attempt
  std::set<BlobId> copying_;
  std::map<BlobId, Failure> failed_;
  std::map<BlobId, int> lacking_since_;  ///< in ticks
  LastError error_;
  std::stop_source stop_;

  // Results of the last plan, for the metrics.
  Count under_way_ = 0;
  Count too_few_ = 0;
  Count overdue_ = 0;
  Count out_of_reach_ = 0;
};

}  // namespace sf::reconcile
