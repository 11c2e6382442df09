// SPDX-License-Identifier: Apache-2.0
#include "node/base/worker_pool.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <latch>
#include <mutex>
#include <thread>
#include <vector>

#include "node/base/request_scope.h"
#include "tests/catch.h"
#include "tests/waiting.h"

namespace sf {
namespace {

using namespace std::chrono_literals;
using test::Eventually;

}  // namespace

TEST_CASE("WorkerPool: jobs with the same key run one at a time, in order") {
  constexpr int kJobs = 200;
  WorkerPool pool(8, 1000);
  std::mutex mutex;
  std::vector<int> order;
  std::atomic<int> at_once = 0;
  std::atomic<bool> overlapped = false;
  std::atomic<int> others = 0;
  for (int i = 0; i < kJobs; ++i) {
    REQUIRE(pool.Submit("one", [&, i] {
      if (++at_once > 1) overlapped = true;
      {
        const std::lock_guard lock(mutex);
        order.push_back(i);
      }
      --at_once;
    }));
    REQUIRE(pool.Submit("other " + std::to_string(i), [&] { ++others; }));
  }
  REQUIRE(Eventually([&] {
    const std::lock_guard lock(mutex);
    return order.size() == kJobs && others == kJobs;
  }));
  CHECK_FALSE(overlapped);
  CHECK(std::is_sorted(order.begin(), order.end()));
}

TEST_CASE("WorkerPool: a job belongs to the request that submitted it, the next one does not") {
  std::string first, second;
  std::latch done(1);
  WorkerPool pool(1, 10);
  {
    const RequestScope scope("r1");
    REQUIRE(pool.Submit("one", [&] { first = RequestScope::Id(); }));
  }
  REQUIRE(pool.Submit("two", [&] {
    second = RequestScope::Id();
    done.count_down();
  }));
  done.wait();
  pool.Stop();  // ThreadSanitizer sees a join, but not the end of a wait inside libstdc++.
  CHECK(first == "r1");
  CHECK(second.empty());
}

TEST_CASE("WorkerPool: jobs with different keys run in parallel, up to the number of threads") {
  constexpr std::ptrdiff_t kThreads = 4;
  std::latch all_here(kThreads);  // passed only if all run at once
  std::atomic<int> done = 0;
  WorkerPool pool(kThreads, 100);
  for (int i = 0; i < kThreads; ++i) {
    REQUIRE(pool.Submit(std::to_string(i), [&] {
      all_here.arrive_and_wait();
      ++done;
    }));
  }
  CHECK(Eventually([&] { return done == kThreads; }));
  CHECK(pool.threads() <= kThreads);
}

// An idle thread that was woken for one job was once counted for the next job as well, which then
// waited for the first.
TEST_CASE("WorkerPool: a job does not wait for another one while a thread can be started") {
  WorkerPool pool(2, 100);
  std::atomic<bool> first_ran = false;
  REQUIRE(pool.Submit("warm", [&] { first_ran = true; }));
  REQUIRE(Eventually([&] { return first_ran.load(); }));
  for (int round = 0; round < 200; ++round) {
    std::latch both(2);
    std::atomic<int> done = 0;
    REQUIRE(pool.Submit("a", [&] { both.arrive_and_wait(), ++done; }));
    REQUIRE(pool.Submit("b", [&] { both.arrive_and_wait(), ++done; }));
    REQUIRE(Eventually([&] { return done == 2; }));
  }
}

TEST_CASE("WorkerPool: threads end when they are idle, and start again") {
  WorkerPool pool(4, 100, /*patience=*/1ms);
  for (int round = 0; round < 20; ++round) {
    std::atomic<int> done = 0;
    for (int i = 0; i < 8; ++i) REQUIRE(pool.Submit(std::to_string(i), [&] { ++done; }));
    REQUIRE(Eventually([&] { return done == 8; }));
    REQUIRE(Eventually([&] { return pool.threads() == 0; }));
  }
}

TEST_CASE("WorkerPool: Submit() refuses jobs above the limit and after Stop()") {
  WorkerPool pool(1, 2);
  std::latch go(1);
  std::atomic<bool> running = false;
  REQUIRE(pool.Submit("busy", [&] {
    running = true;
    go.wait();
  }));
  REQUIRE(Eventually([&] { return running.load(); }));
  CHECK(pool.Submit("x", [] {}));
  CHECK(pool.Submit("y", [] {}));
  CHECK_FALSE(pool.Submit("z", [] {}));
  go.count_down();
  pool.Stop();
  CHECK_FALSE(pool.Submit("x", [] {}));
}

TEST_CASE("WorkerPool: Stop() waits for running jobs and drops waiting ones") {
  std::atomic<bool> finished = false;
  std::atomic<bool> dropped_ran = false;
  std::atomic<bool> running = false;
  std::latch go(1);
  // Never full, so a refusal below means Stop().
  WorkerPool pool(1, 10'000'000);
  REQUIRE(pool.Submit("runs", [&] {
    running = true;
    go.wait();
    finished = true;
  }));
  REQUIRE(Eventually([&] { return running.load(); }));
  REQUIRE(pool.Submit("waits", [&] { dropped_ran = true; }));
  std::thread stopper([&] { pool.Stop(); });
  // Stop() has begun when no job is accepted any more. Only then may the job end.
  REQUIRE(Eventually([&] { return !pool.Submit("probe", [] {}); }));
  go.count_down();
  stopper.join();
  CHECK(finished);
  CHECK_FALSE(dropped_ran);
}

}  // namespace sf
