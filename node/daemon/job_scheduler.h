// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "node/base/metrics.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/health/condition.h"

namespace sf {

struct JobOptions {
  std::string name;
  /// Jobs with the same key run one at a time. The default is the name. Add() ignores it.
  std::string key = {};
  /// While it returns false, the scheduler neither starts nor judges the job. Thread: loop.
  std::function<bool()> when = [] { return true; };
  const health::Condition* condition = nullptr;  ///< of a stall; the default is kJobStalled
  bool needs_database = true;  ///< An outage of the database then explains a stall.
  bool follows_rows = false;   ///< A change of the cached rows wakes the job.
};

struct JobHooks {
  std::function<void()> tick = [] {};  ///< It is called every second.
  std::function<void()> stop = [] {};
};

struct StalledJob {
  std::string name;
  const health::Condition* condition;
  std::string last_error;  ///< It is empty if the job only hangs. It may name a user's object.
};

/// Runs the daemon's periodic jobs, and finds those that make no progress. Repeats are merged: if a
/// job becomes due several times during a pass, one more pass follows.
///
/// Thread: loop, unless noted. Add all jobs before the metrics are first read.
class JobScheduler {
 public:
  using Clock = std::chrono::steady_clock;
  using Work = std::function<Result<void>()>;

  /// A job of Every() that has failed is retried after this time, even if its period is longer.
  static constexpr std::chrono::seconds kMaxRetryDelay{60};
  /// A job is stalled if it has failed or hung for so long. That leaves time for one retry. Ticks
  /// do not count the time for which the whole daemon was suspended.
  static constexpr int kStallTicks = 75;

  JobScheduler(EventLoop& loop, WorkerPool& workers, Metrics& metrics)
      : loop_(loop), workers_(workers), metrics_(metrics) {}

  /// Runs `work` on a worker, first after one period, and until the loop ends. Each new error is
  /// logged. `work` must not fail for a tenant's mistake, because a stall marks the node as sick.
  PeriodicJob& Every(std::chrono::seconds period, JobOptions options, Work work);
  /// Works like Every(), but runs `work` only when the job is woken.
  PeriodicJob& OnDemand(JobOptions options, Work work);

  /// Adds a job that has a period of its own.
  void Add(PeriodicJob& job, JobOptions options);
  /// Adds the job of a part that has more to tick or to stop. Only the hooks do so.
  void Add(PeriodicJob& job, JobOptions options, JobHooks hooks);

  /// Call every second.
  void Tick(bool database_works, Clock::time_point now = Clock::now());
  void OnRowsChanged();
  /// Stops the added parts, and signals stop_token().
  void Stop();

  /// Long work ends early if this is signalled. Thread: any.
  std::stop_token stop_token() const { return stop_.get_token(); }
  std::vector<StalledJob> stalled() const { return *stalled_.Read(); }  ///< Thread: any.

 private:
  struct Entry {
    PeriodicJob& job;
    JobOptions options;
    JobHooks hooks;
    std::optional<std::chrono::seconds> period = {};  ///< Only the jobs of Every() have it.
    Clock::time_point last_due = Clock::now();
    std::uint64_t progress = 0;
    int ticks_without_progress = 0;
  };

  /// Whether the job has failed, or has work that it should finish.
  bool IsBehind(const Entry& entry, const PeriodicJob::State& state) const;

  EventLoop& loop_;
  WorkerPool& workers_;
  Metrics& metrics_;
  std::list<std::unique_ptr<PeriodicJob>> own_jobs_;
  std::vector<Entry> entries_;
  std::stop_source stop_;
  Published<std::vector<StalledJob>> stalled_;
};

}  // namespace sf
