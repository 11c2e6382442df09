// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/job_scheduler.h"

#include <atomic>
#include <thread>

#include "tests/catch.h"

namespace sf {
namespace {

using namespace std::chrono_literals;

/// Has a scheduler whose seconds the test counts.
struct ScheduledJobs {
  ~ScheduledJobs() {
    hangs = false;
    workers.Stop();
  }

  PeriodicJob& Add(std::chrono::seconds period, JobOptions options) {
    PeriodicJob& job = jobs.Every(period, std::move(options), [this] {
      ++runs;
      while (hangs) {
        if (advances) {
          PeriodicJob::NoteProgress();
          advances = false;
        }
        std::this_thread::sleep_for(1ms);
      }
      return result;
    });
    now = JobScheduler::Clock::now();
    return job;
  }
  void Await(const std::function<bool()>& is_done) {
    const auto deadline = JobScheduler::Clock::now() + 2min;
    while (!is_done() && JobScheduler::Clock::now() < deadline) {
      loop.Stop();  // Run() then handles what was posted, and returns.
      loop.Run();
      std::this_thread::yield();
    }
    REQUIRE(is_done());
  }
  /// After each second, this waits for `job`, unless it hangs.
  void Advance(int seconds, const PeriodicJob& job) {
    for (int i = 0; i < seconds; ++i) {
      jobs.Tick(database_works, now += 1s);
      Await([&] { return hangs || job.state().phase == PeriodicJob::State::Phase::kIdle; });
    }
  }

  EventLoop loop;
  WorkerPool workers{2, 1000};
  Metrics metrics;
  JobScheduler jobs{loop, workers, metrics};
  JobScheduler::Clock::time_point now;
  bool database_works = true;
  Result<void> result;
  std::atomic<int> runs = 0;
  std::atomic<bool> hangs = false;
  std::atomic<bool> advances = false;
};

TEST_CASE("JobScheduler: a job runs once per period, while it is wanted") {
  ScheduledJobs bed;
  bool is_wanted = true;
  const PeriodicJob& job = bed.Add(100s, {.name = "job", .when = [&] { return is_wanted; }});
  bed.Advance(290, job);
  CHECK(bed.runs == 2);
  CHECK(bed.jobs.stalled().empty());
  CHECK(job.state().last_success.time_since_epoch().count() > 0);
  is_wanted = false;
  bed.Advance(200, job);
  CHECK(bed.runs == 2);
}

TEST_CASE("JobScheduler: a failing job stalls after a retry, and heals before its next period") {
  ScheduledJobs bed;
  PeriodicJob& job = bed.Add(1h, {.name = "job"});
  bed.result = Fail(Code::kInternal, "broken");
  job.Begin();
  bed.Advance(JobScheduler::kStallTicks - 1, job);
  CHECK(bed.runs == 2);
  CHECK(bed.jobs.stalled().empty());
  bed.Advance(1, job);
  REQUIRE(bed.jobs.stalled().size() == 1);
  CHECK(bed.jobs.stalled()[0].last_error == "broken");
  bed.result = {};
  bed.Advance(60, job);
  CHECK(bed.jobs.stalled().empty());
}

TEST_CASE("JobScheduler: an outage of the database excuses only the jobs that need it") {
  const bool needs_database = GENERATE(true, false);
  ScheduledJobs bed;
  const PeriodicJob& job = bed.Add(10s, {.name = "job", .needs_database = needs_database});
  bed.result = Fail(Code::kUnavailable, "down");
  bed.database_works = false;
  bed.Advance(100, job);
  bed.database_works = true;
  bed.Advance(60, job);
  CHECK(bed.jobs.stalled().empty() == needs_database);
}

TEST_CASE("JobScheduler: a long job stalls only without progress, and its repeats are merged") {
  ScheduledJobs bed;
  PeriodicJob& job = bed.Add(1s, {.name = "copy"});
  bed.jobs.Every(1s, {.name = "waits", .key = "copy"}, [] { return Result<void>(); });
  bed.hangs = true;
  job.Begin();
  for (int minute = 0; minute < 3; ++minute) {
    bed.advances = true;
    bed.Await([&] { return !bed.advances; });
    bed.Advance(60, job);
    CHECK(bed.jobs.stalled().empty());
  }
  bed.Advance(60, job);
  REQUIRE(bed.jobs.stalled().size() == 1);
  CHECK(bed.jobs.stalled()[0].name == "copy");
  bed.hangs = false;
  bed.Await([&] { return job.state().phase == PeriodicJob::State::Phase::kIdle; });
  CHECK(bed.runs == 2);
}

}  // namespace
}  // namespace sf
