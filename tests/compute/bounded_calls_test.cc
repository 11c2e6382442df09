// SPDX-License-Identifier: Apache-2.0
#include "compute/bounded_calls.h"

#include <future>
#include <thread>

#include "tests/catch.h"
#include "tests/waiting.h"

namespace {

using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using sf::Code;
using sf::Result;
using sf::compute::BoundedCalls;

/// A server that does not answer until LetGo().
class Stuck {
 public:
  std::function<Result<int>()> Call(int answer) {
    return [released = released_, answer]() -> Result<int> {
      released.wait();
      return answer;
    };
  }
  void LetGo() { release_.set_value(); }

 private:
  std::promise<void> release_;
  std::shared_future<void> released_ = release_.get_future().share();
};

Result<int> Seven() { return 7; }

/// Whether a call is started and not refused. On a busy machine, it may outlast a short patience.
bool Admits(BoundedCalls& calls, const std::string& key) {
  const auto answer = calls.Run<int>(key, Seven);
  return answer ? *answer == 7 : answer.error().message.starts_with("no answer within");
}

void WaitUntilNoneIsAbandoned(const BoundedCalls& calls) {
  REQUIRE(sf::test::Eventually([&] { return calls.abandoned() == 0; }));
}

}  // namespace

TEST_CASE("BoundedCalls: an answer in time is returned, also if it is a failure",
          "[bounded_calls]") {
  BoundedCalls calls(2, sf::test::kDeadline);
  CHECK(calls.Run<int>("a", Seven).value() == 7);
  const auto failed =
      calls.Run<int>("a", []() -> Result<int> { return sf::Fail(Code::kConflict, "it is off"); });
  CHECK(failed.error().code == Code::kConflict);
  CHECK(calls.abandoned() == 0);
}

TEST_CASE("BoundedCalls: without an answer, a call is abandoned, and only its key is blocked",
          "[bounded_calls]") {
  BoundedCalls calls(4, 20ms);
  Stuck server;
  const auto stuck = calls.Run<int>("a", server.Call(1));
  REQUIRE(!stuck);
  CHECK(stuck.error().code == Code::kUnavailable);
  CHECK_THAT(stuck.error().message, Contains("no answer within 0.02 s (a)"));

  const auto refused = calls.Run<int>("a", Seven);
  REQUIRE(!refused);
  CHECK(refused.error().code == Code::kUnavailable);
  CHECK_THAT(refused.error().message, Contains("earlier request (a)"));
  CHECK(Admits(calls, "b"));

  server.LetGo();
  WaitUntilNoneIsAbandoned(calls);
  CHECK(Admits(calls, "a"));
}

TEST_CASE("BoundedCalls: abandoned calls are waited for until they return, for a limited time",
          "[bounded_calls]") {
  BoundedCalls calls(4, 50ms);
  Stuck server;
  CHECK(!calls.Run<int>("a", server.Call(1)));
  calls.AwaitAbandoned("b");
  const auto begun = std::chrono::steady_clock::now();
  calls.AwaitAbandoned("a");
  CHECK(std::chrono::steady_clock::now() - begun >= 50ms);
  CHECK(calls.abandoned() == 1);
  server.LetGo();
  const auto end = std::chrono::steady_clock::now() + sf::test::kDeadline;
  while (calls.abandoned() > 0 && std::chrono::steady_clock::now() < end) calls.AwaitAbandoned("a");
  CHECK(Admits(calls, "a"));
}

TEST_CASE("BoundedCalls: the number of stuck calls is limited", "[bounded_calls]") {
  BoundedCalls calls(2, 10ms);
  Stuck server;
  CHECK(!calls.Run<int>("a", server.Call(1)));
  CHECK(!calls.Run<int>("b", server.Call(2)));
  const auto refused = calls.Run<int>("c", Seven);
  REQUIRE(!refused);
  CHECK_THAT(refused.error().message, Contains("2 earlier requests"));
  server.LetGo();
  WaitUntilNoneIsAbandoned(calls);
  CHECK(Admits(calls, "c"));
}

TEST_CASE("BoundedCalls: a stuck call may outlive the object", "[bounded_calls]") {
  Stuck server;
  auto owned = std::make_shared<int>(1);
  const std::weak_ptr<int> watched = owned;
  {
    BoundedCalls calls(2, 10ms);
    CHECK(
        !calls.Run<int>("a", [owned = std::move(owned), wait = server.Call(0)] { return wait(); }));
  }
  CHECK(!watched.expired());
  server.LetGo();
  CHECK(sf::test::Eventually([&] { return watched.expired(); }));
}
