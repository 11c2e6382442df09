// SPDX-License-Identifier: Apache-2.0
// How long clients wait for each other's locks in the database.
#include <atomic>
#include <future>
#include <latch>

#include "tests/catch.h"
#include "tests/host/counters.h"

namespace {

using namespace sf::store;
using namespace sf::test;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using sf::Code;
using sf::Result;
using Clock = std::chrono::steady_clock;

TEST_CASE("Database: two transactions in a deadlock both succeed, each once", "[host]") {
  Counters database(Fresh());
  std::atomic<int> runs = 0;
  std::latch both_hold_one(2);
  const auto results = Race(2, [&](int i) {
    bool first_run = true;
    return database.Transaction<void>([&, i](Session& session) -> Result<void> {
      ++runs;
      TRY(session.Execute(kIncrement, i == 0 ? "a" : "b"));
      if (std::exchange(first_run, false)) both_hold_one.arrive_and_wait();
      TRY(session.Execute(kIncrement, i == 0 ? "b" : "a"));
      return {};
    });
  });
  CHECK(Succeeded(results) == 2);
  CHECK(runs >= 3);
  CHECK(database.Value("a") == 2);
  CHECK(database.Value("b") == 2);
}

TEST_CASE("Database: a call that waits too long for a lock fails with that reason", "[host]") {
  Counters database(Fresh(2s));
  std::promise<void> held, release;
  auto holder = std::async(std::launch::async, [&] {
    return database.Transaction<void>([&](Session& session) -> Result<void> {
      TRY(session.Execute(kIncrement, "a"));
      held.set_value();
      release.get_future().wait();
      return {};
    });
  });
  held.get_future().wait();
  const auto began = Clock::now();
  const auto waited = database.Execute(kIncrement, "a");
  release.set_value();
  CHECK(holder.get());
  REQUIRE_FALSE(waited);
  CHECK(waited.error().code == Code::kUnavailable);
  CHECK_THAT(waited.error().message, Contains("busy"));
  CHECK(Clock::now() - began < 5s);
  CHECK(database.Value("a") == 1);
}

// INSERT ... SELECT locks the table's counter from its first row to its end. MariaDB has another
// error for a wait that is too long there.
TEST_CASE("Database: a call that waits too long for an AUTO_INCREMENT value fails as busy",
          "[host]") {
  DatabaseOptions options = Fresh(2s);
  Counters database(options);
  options.patience = options.statement_timeout = 30s;
  Database other(options);
  REQUIRE(database.Execute("CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY, value INT)"));
  auto holder = std::async(std::launch::async, [&] {
    return other.Execute(
        "INSERT INTO numbered (value) SELECT IF(name = 'a', 0, SLEEP(25)) FROM counters"
        " ORDER BY name");
  });
  const auto sleeping = [&] {
    return database
        .Query("SELECT id FROM information_schema.processlist WHERE state = 'User sleep'")
        .value();
  };
  const auto end = Clock::now() + 10s;
  while (sleeping().empty() && Clock::now() < end) std::this_thread::sleep_for(10ms);
  const auto waited = database.Execute("INSERT INTO numbered (value) SELECT value FROM counters");
  REQUIRE(database.Execute(fmt::format("KILL QUERY {}", sleeping().at(0).Integer(0))));
  holder.wait();
  REQUIRE_FALSE(waited);
  CHECK(waited.error().code == Code::kUnavailable);
  CHECK_THAT(waited.error().message, Contains("busy") && Contains("auto-increment"));
}

// The statement was once executed when the table was free again, long after its caller had got an
// error.
TEST_CASE("Database: a statement that waited too long for a table is not executed later",
          "[host]") {
  DatabaseOptions options = Fresh(2s);
  Counters database(options);
  options.patience = 5s;
  Database other(options);
  std::promise<void> held;
  auto holder = std::async(std::launch::async, [&] {
    return other.OnOneConnection<void>([&](Session& session) -> Result<void> {
      TRY(session.ExecuteScript("LOCK TABLES counters WRITE"));
      held.set_value();
      TRY(session.Query("SELECT SLEEP(4)"));
      return session.ExecuteScript("UNLOCK TABLES");
    });
  });
  held.get_future().wait();
  const auto refused = database.Execute(kIncrement, "a");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kUnavailable);
  CHECK_THAT(refused.error().message, Contains("busy"));
  CHECK(holder.get());
  CHECK(database.Value("a") == 0);
}

TEST_CASE("Database: a client that falls silent in a transaction loses its locks after seconds",
          "[host]") {
  DatabaseOptions options = Fresh(20s);
  options.statement_timeout = 2s;
  Counters silent(options);
  Counters other(options);
  std::promise<void> locked;
  std::promise<void> others_turn_is_over;
  int runs = 0;
  auto done = std::async(std::launch::async, [&] {
    return silent.Transaction<void>([&](Session& session) -> Result<void> {
      TRY(session.Execute(kIncrement, "a"));
      if (++runs == 1) {
        locked.set_value();
        others_turn_is_over.get_future().wait();  // like a client whose host has lost its power
      }
      TRY(session.Execute(kIncrement, "b"));
      return {};
    });
  });
  locked.get_future().wait();
  const auto begun = Clock::now();
  CHECK(other.Execute(kIncrement, "a"));
  CHECK(Clock::now() - begun < 10s);
  others_turn_is_over.set_value();
  CHECK(done.get());  // It is back, and runs the transaction again.
  CHECK(runs == 2);
  CHECK(other.Value("a") == 2);
  CHECK(other.Value("b") == 1);
}

}  // namespace
