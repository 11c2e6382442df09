// SPDX-License-Identifier: Apache-2.0
// How long clients wait for each other's locks in the database.
#include <atomic>
#include <future>
#include <latch>

#include "tests/catch.h"
#include "tests/host/counters.h"
#include "tests/waiting.h"

namespace {

using namespace sf::store;
using namespace sf::test;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using sf::Code;
using sf::Result;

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

TEST_CASE("Database: a transaction with an unprepared statement is retried, too", "[host]") {
  constexpr int kDeadlocks = 2;
  Counters database(Fresh());
  int runs = 0;
  const auto done = database.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute(kIncrement, "a"));
    if (++runs > kDeadlocks) return {};
    return session.ExecuteScript("SIGNAL SQLSTATE '40001' SET MYSQL_ERRNO = 1213");
  });
  CHECK(done);
  CHECK(runs == kDeadlocks + 1);
  CHECK(database.Value("a") == 1);
}

TEST_CASE("Database: a transaction that a replica has ended without an error is retried whole",
          "[host]") {
  DatabaseOptions options = Fresh();
  options.hosts.push_back(options.hosts.front());
  Counters database(options);
  int runs = 0;
  const auto done = database.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute(kIncrement, "a"));
    if (++runs == 1) TRY(session.ExecuteScript("ROLLBACK"));
    TRY(session.Execute(std::string(kIncrement) + " /* not prepared yet */", "b"));
    return {};
  });
  CHECK(done);
  CHECK(database.Value("a") == 1);
  CHECK(database.Value("b") == 1);
}

TEST_CASE("Database: a call that waits too long for a lock fails with that reason", "[host]") {
  DatabaseOptions options = Fresh();
  Database other(options);
  options.patience = 4s;
  Counters database(options);
  std::promise<void> held, release;
  auto holder = std::async(std::launch::async, [&] {
    return other.Transaction<void>([&](Session& session) -> Result<void> {
      TRY(session.Execute(kIncrement, "a"));
      held.set_value();
      release.get_future().wait();
      return {};
    });
  });
  held.get_future().wait();
  const auto before = database.statements();
  const auto waited = database.Execute(kIncrement, "a");
  release.set_value();
  CHECK(holder.get());
  REQUIRE_FALSE(waited);
  CHECK(waited.error().code == Code::kUnavailable);
  CHECK_THAT(waited.error().message, Contains("busy"));
  CHECK(database.statements() - before <= 2);  // Each waits for half of the patience.
  CHECK(database.Value("a") == 1);
}

// INSERT ... SELECT locks the table's counter from its first row to its end. MariaDB has another
// error for a wait that is too long there.
TEST_CASE("Database: a call that waits too long for an AUTO_INCREMENT value fails as busy",
          "[host]") {
  DatabaseOptions options = Fresh(4s);
  Counters database(options);
  options.patience = options.statement_timeout = kNoTimeout;
  Database other(options);
  REQUIRE(database.Execute("CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY, value INT)"));
  auto holder = std::async(std::launch::async, [&] {
    return other.Execute(
        "INSERT INTO numbered (value) SELECT IF(name = 'a', 0, SLEEP(120)) FROM counters"
        " ORDER BY name");
  });
  const auto sleeping = [&] {
    return database
        .Query("SELECT id FROM information_schema.processlist WHERE state = 'User sleep'")
        .value();
  };
  REQUIRE(Eventually([&] { return !sleeping().empty(); }));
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
  DatabaseOptions options = Fresh(4s);
  Counters database(options);
  options.patience = kDeadline;
  Database other(options);
  Result<std::int64_t> refused;
  REQUIRE(other.OnOneConnection<void>([&](Session& session) -> Result<void> {
    TRY(session.ExecuteScript("LOCK TABLES counters WRITE"));
    refused = database.Execute(kIncrement, "a");
    return session.ExecuteScript("UNLOCK TABLES");
  }));
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kUnavailable);
  CHECK_THAT(refused.error().message, Contains("busy"));
  CHECK(database.Value("a") == 0);
}

TEST_CASE("Database: a client that falls silent in a transaction loses its locks after seconds",
          "[host]") {
  DatabaseOptions options = Fresh();
  Counters other(options);
  options.statement_timeout = 2s;
  Counters silent(options);
  CHECK(silent.Query("SELECT @@idle_transaction_timeout").value().at(0).Integer(0) == 4);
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
  CHECK(other.Execute(kIncrement, "a"));
  others_turn_is_over.set_value();
  CHECK(done.get());  // It is back, and runs the transaction again.
  CHECK(runs == 2);
  CHECK(other.Value("a") == 2);
  CHECK(other.Value("b") == 1);
}

TEST_CASE("Database: the server ends a statement that has timed out", "[host]") {
  DatabaseOptions options = Fresh();
  Counters watcher(options);
  options.patience = options.statement_timeout = 1s;
  Database hasty(options);
  // Unlike SLEEP(), this does not notice that its client has gone.
  const auto endless = hasty.Query("SELECT SUM(CRC32(seq)) FROM seq_1_to_100000000000");
  REQUIRE_FALSE(endless);
  CHECK(endless.error().code == Code::kUnavailable);
  CHECK(sf::test::Eventually([&] {
    return watcher
        .Query("SELECT 1 FROM information_schema.processlist WHERE info LIKE 'SELECT SUM%'")
        ->empty();
  }));
}

}  // namespace
