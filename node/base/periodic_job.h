// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

#include "node/base/event_loop.h"
#include "node/base/result.h"
#include "node/base/worker_pool.h"

namespace sf {

/// Work that is repeated as long as the daemon runs: at least once per period, and at once after a
/// wake-up. Several wake-ups lead to one pass, and one during a pass leads to another pass. If the
/// workers refuse a pass, it is tried again at the next tick.
///
/// Time is counted in ticks: the owner calls Tick() once a second.
///
/// Thread: loop, unless noted. Invariant: one pass at a time.
class PeriodicJob {
 public:
  /// The second half of a pass. It runs on the loop, and may use objects that belong to the loop.
  using Finish = std::function<void()>;
  /// A pass. Runs on a worker, so it may block.
  using Pass = std::function<Finish()>;

  struct State {
    enum class Phase { kIdle, kQueued, kRunning };
    Phase phase = Phase::kIdle;
    std::uint64_t progress = 0;  ///< Counts successful passes, and calls of NoteProgress().
    std::chrono::system_clock::time_point last_success = {};
    std::string last_error = {};  ///< It is empty if the last pass succeeded.
  };

  /// `key` is for the jobs in `workers`. The first pass starts at the first tick, or when woken.
  PeriodicJob(EventLoop& loop, WorkerPool& workers, std::string key, int period_ticks, Pass pass);

  /// Starts a pass, or another one after the current one. Thread: any.
  void Wake();
  /// The same, for callers on the loop.
  void Begin();
  /// Starts the next pass in this many ticks, unless it is due earlier.
  void BeginIn(int ticks);
  void Tick();
  /// Starts no more passes, and does not finish a running one on the loop. Thread: any.
  void Stop() { stopped_ = true; }
  bool stopped() const { return stopped_; }

  /// Either half of a pass reports its result. A pass that reports no error has succeeded.
  template <class T>
  void NoteResult(const Result<T>& result) {
    if (!result) pass_error_ = result.error().message;
  }
  /// Long work calls this as it advances, so that the pass on this thread does not count as hung.
  /// It does nothing outside a pass.
  static void NoteProgress();
  State state() const;  ///< Thread: any.
  const std::string& key() const { return key_; }

 private:
  Finish RunPass();
  void SetPhase(State::Phase phase);
  void RecordResult();

  EventLoop& loop_;
  WorkerPool& workers_;
  const std::string key_;
  const int period_ticks_;
  const Pass pass_;

  std::atomic<bool> stopped_ = false;
  bool running_ = false;
  bool again_ = false;        ///< woken during the pass
  int left_ = 0;              ///< ticks until the next pass
  std::string pass_error_;    ///< Only the current pass uses it.
  mutable std::mutex mutex_;  // protects state_
  State state_;
};

/// The last error of a repeated action, so that it is logged once, and not each time.
class LastError {
 public:
  /// Whether `error` should be logged, because it differs from the last one. Empty: no error.
  bool Changes(const std::string& error);

 private:
  std::string last_;
};

}  // namespace sf
