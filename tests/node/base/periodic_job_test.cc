// SPDX-License-Identifier: Apache-2.0
#include "node/base/periodic_job.h"
#include "tests/catch.h"

#include <atomic>
#include <functional>
#include <latch>
#include <memory>
#include <thread>

namespace sf {
namespace {

constexpr int kPeriod = 3;

/// A job on a loop that runs in the test's thread. Counts its passes.
/// Declare whatever the workers use before the Bed: they run until it is destroyed.
struct Bed {
  Bed() { loop.Stop(); }  // Each Run() then handles what was posted, and returns.

  EventLoop loop;
  WorkerPool workers{2, 10};
  std::atomic<int> begun = 0;
  int finished = 0;
  std::function<void()> during = [] {};  ///< called in each pass, on its worker
  std::function<void()> after = [] {};   ///< called after each pass, on the loop
  PeriodicJob job{loop, workers, "job", kPeriod, [this] {
                    ++begun;
                    during();
                    return [this] {
                      ++finished;
                      after();
                    };
                  }};

  void RunUntilFinished(int passes) {
    while (finished < passes) loop.Run();
  }
  /// Runs everything posted, the pass that this may have started, and its end.
  void Settle() {
    loop.Stop();  // so that the loop wakes up
    loop.Run();
    const auto idle = std::make_shared<std::latch>(1);
    REQUIRE(workers.Submit("job", [idle] { idle->count_down(); }));  // after the pass
    idle->wait();
    loop.Stop();
    loop.Run();
  }
};

}  // namespace

TEST_CASE("PeriodicJob: a pass starts at the first tick, and then once per period") {
  Bed bed;
  bed.job.Tick();
  bed.RunUntilFinished(1);
  for (int tick = 1; tick < kPeriod; ++tick) bed.job.Tick();
  bed.Settle();
  CHECK(bed.finished == 1);
  bed.job.Tick();
  bed.RunUntilFinished(2);
}

TEST_CASE("PeriodicJob: a pass runs on a worker and is finished on the loop") {
  Bed bed;
  std::thread::id worker, loop;
  bed.during = [&] { worker = std::this_thread::get_id(); };
  bed.after = [&] { loop = std::this_thread::get_id(); };
  std::thread([&] { bed.job.Wake(); }).join();
  bed.RunUntilFinished(1);
  CHECK(worker != std::this_thread::get_id());
  CHECK(loop == std::this_thread::get_id());
}

TEST_CASE("PeriodicJob: wake-ups during a pass lead to one more pass") {
  std::latch woken(1);
  std::atomic<int> at_once = 0;
  std::atomic<bool> overlapped = false;
  Bed bed;
  bed.during = [&] {
    if (++at_once > 1) overlapped = true;
    woken.wait();
    --at_once;
  };
  bed.job.Begin();
  for (int i = 0; i < 5; ++i) bed.job.Begin();
  woken.count_down();
  bed.RunUntilFinished(2);
  bed.Settle();
  CHECK(bed.begun == 2);
  CHECK(bed.finished == 2);
  CHECK_FALSE(overlapped);
}

TEST_CASE("PeriodicJob: the next pass starts as early as the last one requested") {
  Bed bed;
  bed.after = [&] {
    bed.job.BeginIn(2);
    bed.job.BeginIn(kPeriod);
  };
  bed.job.Begin();
  bed.RunUntilFinished(1);
  bed.job.Tick();
  bed.Settle();
  CHECK(bed.begun == 1);
  bed.job.Tick();
  bed.RunUntilFinished(2);
}

TEST_CASE("PeriodicJob: a pass that the workers refuse starts at the next tick") {
  std::latch busy(2), go(1), emptied(1);
  Bed bed;
  for (const char* key : {"a", "b"}) {
    REQUIRE(bed.workers.Submit(key, [&] {
      busy.arrive_and_wait();
      go.wait();
    }));
  }
  busy.wait();
  while (bed.workers.Submit("full", [] {})) {
  }
  bed.job.Begin();
  go.count_down();
  while (!bed.workers.Submit("full", [&] { emptied.count_down(); })) std::this_thread::yield();
  emptied.wait();
  CHECK(bed.begun == 0);
  bed.job.Tick();
  bed.RunUntilFinished(1);
}

TEST_CASE("PeriodicJob: after Stop() no pass starts, and a running one is not finished") {
  std::latch running(1), go(1);
  Bed bed;
  bed.during = [&] {
    running.count_down();
    go.wait();
  };
  bed.job.Begin();
  bed.job.Begin();
  running.wait();
  bed.job.Stop();
  go.count_down();
  bed.Settle();
  bed.job.Wake();
  for (int tick = 0; tick < 2 * kPeriod; ++tick) bed.job.Tick();
  bed.Settle();
  CHECK(bed.begun == 1);
  CHECK(bed.finished == 0);
}

TEST_CASE("LastError: an error counts if it is new or different, also if it returns later") {
  LastError last;
  CHECK_FALSE(last.Changes(""));
  CHECK(last.Changes("no disk"));
  CHECK_FALSE(last.Changes("no disk"));
  CHECK(last.Changes("no memory"));
  CHECK_FALSE(last.Changes(""));
  CHECK(last.Changes("no memory"));
}

}  // namespace sf
