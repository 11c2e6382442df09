// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <string>

#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/base/result.h"
#include "node/reconcile/self_test_schedule.h"

namespace sf::reconcile {

/// Tests whether this node can build instances: its storage takes new files, the daemon has spare
/// descriptors, and libvirt lists the domains. A failed start of an instance does not count,
/// because its tenant can cause it. It only leads to the self-test, and so does a system disk that
/// refuses writes.
///
/// Thread: loop, unless noted.
class BuildCheck {
 public:
  /// A restart of libvirtd, or one late answer, is over by then.
  static constexpr int kMaxTicksWithoutList = 10;
  /// A slow disk takes an unsynced block far sooner.
  static constexpr int kMaxTicksOfWrite = 40;

  /// `self_test` runs on a worker.
  BuildCheck(EventLoop& loop, WorkerPool& workers, const std::filesystem::path& storage,
             std::function<Result<void>()> self_test,
             std::function<void(bool can_build)> on_change);

  PeriodicJob& job() { return job_; }
  /// Call every second.
  void Tick();
  void Stop() {
    job_.Stop();
    system_disks_job_.Stop();
    self_test_job_.Stop();
  }

  /// Takes the error of the reconciler's last listing of this host, or an empty text. Thread: any.
  void NoteListing(std::string error) { list_error_.Write(std::move(error)); }
  void NoteStart(bool succeeded);                          ///< of an instance. Thread: any.
  void NoteSlowness(bool is_slow) { is_slow_ = is_slow; }  ///< of this host. Thread: any.
  /// Why the node cannot build; empty if it can. Thread: any.
  std::string problem() const { return *problem_.Read(); }

 private:
  void OnStorageTested(const Result<void>& result);
  void OnSystemDisksTested(const std::string& errors);
  void StartSelfTestIfDue();
  void OnSelfTested(const Result<void>& result);
  void Publish();

  EventLoop& loop_;
  const std::function<void(bool)> on_change_;
  PeriodicJob job_;
  std::string storage_error_;
  int ticks_of_write_ = 0;
  Published<std::string> list_error_;
  int ticks_without_list_ = 0;
  PeriodicJob system_disks_job_;
  LastError system_disks_error_;
  PeriodicJob self_test_job_;
  SelfTestSchedule self_tests_;
  std::atomic<bool> is_slow_ = false;
  std::string self_test_error_;
  Published<std::string> problem_;
};

}  // namespace sf::reconcile
