// SPDX-License-Identifier: Apache-2.0
// SQL_URL may name several hosts. What only Galera does is tested by
// tests/functional/database/test_galera.py.
#include <future>
#include <thread>

#include "node/store/sql/database.h"
#include "tests/catch.h"
#include "tests/host/private_mariadb.h"
#include "tests/waiting.h"

namespace {

using namespace sf::store;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using sf::Code;
using sf::Result;
using sf::test::PrivateMariaDb;
using sf::test::SharedMariaDb;

TEST_CASE("Database: the first host that answers is used", "[host]") {
  DatabaseOptions options = SharedMariaDb().FreshDatabase();
  options.hosts.insert(options.hosts.begin(), {"127.0.0.1", 1});
  CHECK(Database(options).Execute("CREATE TABLE t (a INT PRIMARY KEY)"));
  options.patience = 1s;
  options.hosts = {{"127.0.0.1", 1}, {"127.0.0.1", 2}};
  const auto refused = Database(options).Query("SELECT 1");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kUnavailable);
  CHECK_THAT(refused.error().message, Contains("127.0.0.1:2"));
}

TEST_CASE("Database: it soon switches to the first host in order that is ready", "[host]") {
  PrivateMariaDb second;
  DatabaseOptions options = SharedMariaDb().FreshDatabase();
  options.database = "information_schema";  // which both have
  const int first_port = SharedMariaDb().port();
  options.hosts.push_back({"127.0.0.1", second.port()});
  options.patience = options.statement_timeout = sf::test::kNoTimeout;
  Database database(options);
  const auto port = [](auto& asked) {
    return asked.Query("SELECT @@port").value().at(0).Integer(0);
  };
  CHECK(port(database) == first_port);
  SharedMariaDb().Stop();
  CHECK(port(database) == second.port());
  database.ChooseHost();
  CHECK(port(database) == second.port());
  SharedMariaDb().Start();
  CHECK(database.host() == 1);
  REQUIRE(database.Transaction<void>([&](Session& session) -> Result<void> {
    const auto begun = port(session);
    std::this_thread::sleep_for(200ms);  // ChooseHost() does nothing right after a call.
    database.ChooseHost();
    CHECK(port(session) == begun);
    return {};
  }));
  CHECK(database.host() == 0);
  CHECK(port(database) == first_port);

  SharedMariaDb().Freeze();
  std::this_thread::sleep_for(200ms);
  auto chosen = std::async(std::launch::async, [&] {
    database.ChooseHost();
    return port(database);
  });
  CHECK(chosen.wait_for(sf::test::kDeadline) == std::future_status::ready);
  SharedMariaDb().Thaw();
  CHECK(chosen.get() == second.port());
}

TEST_CASE("Database: hosts can be added and taken away while it is used", "[host]") {
  PrivateMariaDb second;
  DatabaseOptions options = SharedMariaDb().FreshDatabase();
  options.database = "information_schema";  // which both have
  const DatabaseOptions::Host other{"127.0.0.1", second.port()};
  Database database(options);
  const auto port = [&] { return database.Query("SELECT @@port").value().at(0).Integer(0); };
  REQUIRE(port() == SharedMariaDb().port());
  database.SetHosts({options.hosts[0], other});
  database.SetHosts({options.hosts[0], other});
  SharedMariaDb().Stop();
  CHECK(port() == second.port());
  database.SetHosts({other});
  SharedMariaDb().Start();
  std::this_thread::sleep_for(200ms);  // ChooseHost() does nothing right after a call.
  database.ChooseHost();
  CHECK(port() == second.port());
  database.SetHosts({options.hosts[0], other});
  std::this_thread::sleep_for(200ms);
  database.ChooseHost();
  CHECK(port() == SharedMariaDb().port());
  database.SetHosts({other, options.hosts[0]});
  std::this_thread::sleep_for(200ms);
  database.ChooseHost();
  CHECK(port() == second.port());
}

}  // namespace
