// SPDX-License-Identifier: Apache-2.0
#include "node/base/periodic_job.h"

#include <algorithm>
#include <utility>

namespace sf {
namespace {

thread_local PeriodicJob* running_job = nullptr;

}  // namespace

PeriodicJob::PeriodicJob(EventLoop& loop, WorkerPool& workers, std::string key, int period_ticks,
                         Pass pass)
    : loop_(loop),
      workers_(workers),
      key_(std::move(key)),
      period_ticks_(period_ticks),
      pass_(std::move(pass)) {}

void PeriodicJob::Wake() {
  loop_.Post([this] { Begin(); });
}

void PeriodicJob::Begin() {
  if (stopped_) return;
  if (running_) {
    again_ = true;
    return;
  }
  again_ = false;
  left_ = period_ticks_;
  SetPhase(State::Phase::kQueued);
  running_ = workers_.Submit(key_, [this] {
    loop_.Post([this, finish = RunPass()] {
      if (stopped_) return;
      finish();
      RecordResult();
      running_ = false;
      if (again_) Begin();
    });
  });
  if (!running_) BeginIn(1);
}

PeriodicJob::Finish PeriodicJob::RunPass() {
  SetPhase(State::Phase::kRunning);
  running_job = this;
  Finish finish = pass_();
  running_job = nullptr;
  return finish;
}

void PeriodicJob::SetPhase(State::Phase phase) {
  const std::lock_guard lock(mutex_);
  state_.phase = phase;
}

void PeriodicJob::RecordResult() {
  const std::lock_guard lock(mutex_);
  state_.phase = State::Phase::kIdle;
  state_.last_error = std::exchange(pass_error_, {});
  if (!state_.last_error.empty()) return;
  ++state_.progress;
  state_.last_success = std::chrono::system_clock::now();
}

void PeriodicJob::NoteProgress() {
  if (running_job == nullptr) return;
  const std::lock_guard lock(running_job->mutex_);
  ++running_job->state_.progress;
}

PeriodicJob::State PeriodicJob::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

void PeriodicJob::BeginIn(int ticks) { left_ = std::min(left_, ticks); }

void PeriodicJob::Tick() {
  if (--left_ <= 0) Begin();
}

bool LastError::Changes(const std::string& error) {
  return std::exchange(last_, error) != error && !error.empty();
}

}  // namespace sf
