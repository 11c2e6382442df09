// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/job_scheduler.h"

#include <algorithm>

#include "node/base/log.h"
#include "node/health/conditions.h"

namespace sf {
namespace {

/// A job starts at the tick that is nearest to its time.
constexpr std::chrono::milliseconds kHalfTick{500};

}  // namespace

void JobScheduler::Add(PeriodicJob& job, JobOptions options, JobHooks hooks) {
  if (options.condition == nullptr) options.condition = &health::kJobStalled;
  metrics_.Gauge(
      "shakenfist_job_last_success_timestamp_seconds",
      "When a periodic job last succeeded, since 1970; 0 if it has not yet.",
      [&job] {
        return std::chrono::duration<double>(job.state().last_success.time_since_epoch()).count();
      },
      {{"name", options.name}});
  entries_.push_back({.job = job, .options = std::move(options), .hooks = std::move(hooks)});
}

PeriodicJob& JobScheduler::Every(std::chrono::seconds period, JobOptions options, Work work) {
  PeriodicJob& job = OnDemand(std::move(options), std::move(work));
  entries_.back().period = period;
  return job;
}

PeriodicJob& JobScheduler::OnDemand(JobOptions options, Work work) {
  std::unique_ptr<PeriodicJob>& job = own_jobs_.emplace_back();
  auto pass = [&job, name = options.name, run = std::move(work)] {
    const Result<void> done = run();
    if (!done && done.error().message != job->state().last_error) log::IfFailed(name, done);
    job->NoteResult(done);
    return [] {};
  };
  job = std::make_unique<PeriodicJob>(loop_, workers_,
                                      options.key.empty() ? options.name : options.key,
                                      /*period_ticks=*/0, std::move(pass));
  Add(*job, std::move(options), JobHooks());
  return *job;
}

void JobScheduler::Add(PeriodicJob& job, JobOptions options) {
  Add(job, std::move(options), {.tick = [&job] { job.Tick(); }, .stop = [&job] { job.Stop(); }});
}

bool JobScheduler::IsBehind(const Entry& entry, const PeriodicJob::State& state) const {
  using Phase = PeriodicJob::State::Phase;
  if (entry.job.stopped()) return false;
  if (!state.last_error.empty() || state.phase == Phase::kRunning) return true;
  // If the job waits for another one with its key, only that one is judged.
  return state.phase == Phase::kQueued && std::ranges::none_of(entries_, [&](const Entry& other) {
           return &other != &entry && other.job.key() == entry.job.key() &&
                  other.job.state().phase == Phase::kRunning;
         });
}

void JobScheduler::Tick(bool database_works, Clock::time_point now) {
  std::vector<StalledJob> found;
  for (Entry& entry : entries_) {
    const JobOptions& options = entry.options;
    const PeriodicJob::State state = entry.job.state();
    const bool is_wanted = options.when();
    const bool has_advanced = std::exchange(entry.progress, state.progress) != state.progress;
    const bool is_excused = !is_wanted || (options.needs_database && !database_works);
    // A job that advances in each pass, and then fails, is stalled as well.
    if (is_excused || (has_advanced && state.last_error.empty()) || !IsBehind(entry, state)) {
      entry.ticks_without_progress = 0;
    } else if (!has_advanced && ++entry.ticks_without_progress == kStallTicks) {
      log::Warn("a job makes no progress job={} error={}", options.name, state.last_error);
    }
    if (entry.ticks_without_progress >= kStallTicks)
      found.push_back({options.name, options.condition, state.last_error});

    if (is_wanted) entry.hooks.tick();
    if (!entry.period) continue;
    // The clock decides, so that late ticks do not add up to a late heartbeat.
    const auto delay =
        state.last_error.empty() ? *entry.period : std::min(*entry.period, kMaxRetryDelay);
    if (now + kHalfTick < entry.last_due + delay) continue;
    entry.last_due = now;
    if (is_wanted) entry.job.Begin();
  }
  stalled_.Write(std::move(found));
}

void JobScheduler::OnRowsChanged() {
  for (const Entry& entry : entries_) {
    if (entry.options.follows_rows && entry.options.when()) entry.job.Wake();
  }
}

void JobScheduler::Stop() {
  stop_.request_stop();
  for (const Entry& entry : entries_) entry.hooks.stop();
}

}  // namespace sf
