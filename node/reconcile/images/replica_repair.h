// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <filesystem>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/reconcile/images/image_fetcher.h"

namespace sf::reconcile {

/// Replaces the files on this node that are marked as damaged, whichever thread or process has
/// marked them. Also verifies the replicas on which another node is about to rely.
///
/// Thread: loop, unless noted.
class ReplicaRepair {
 public:
  struct Options {
    std::filesystem::path storage;
    EventLoop& loop;
    WorkerPool& workers;
    store::Store& store;
    store::CurrentPicture& rows;
    images::ImageCache& cache;
    images::BlobFiles& files;
    BlobShelf& shelf;
    ImageFetcher& fetcher;
  };

  explicit ReplicaRepair(Options options);

  /// This job only looks for marks, so a long repair or verification is no stall.
  PeriodicJob& job() { return watching_; }
  void LookForRequests() { verifying_.Wake(); }  ///< Thread: any.
  /// Call every second.
  void Tick();
  void Stop();

  /// Names each file that the last attempt could not repair, with the cause. Thread: any.
  std::vector<std::string> failures() const { return *failures_.Read(); }

 private:
  // These run on workers.
  PeriodicJob::Finish Watch();
  PeriodicJob::Finish VerifyRequested();
  Result<void> VerifyReplica(const BlobId& id);
  Result<void> RepairAll();
  Result<void> Repair(const std::filesystem::path& file);
  Result<void> FetchFromSource(const Blob& blob);
  Result<std::string> NameOf(const std::filesystem::path& file) const;

  const std::filesystem::path storage_;
  store::Store& store_;
  store::CurrentPicture& rows_;
  images::ImageCache& cache_;
  images::BlobFiles& files_;
  BlobShelf& shelf_;
  ImageFetcher& fetcher_;

  PeriodicJob watching_, verifying_, repairing_;
  std::array<std::filesystem::file_time_type, 2> directory_times_ = {};  ///< at the last Watch()
  std::chrono::steady_clock::time_point next_listing_;
  std::set<BlobId> changed_at_source_;  ///< Another download would be in vain.
  Published<std::vector<std::string>> failures_;
  std::stop_source stop_;
};

}  // namespace sf::reconcile
