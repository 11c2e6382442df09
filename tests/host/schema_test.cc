// SPDX-License-Identifier: Apache-2.0
#include "node/store/schema.h"

#include <algorithm>
#include <fstream>
#include <future>
#include <iterator>

#include "tests/catch.h"
#include "tests/host/test_store.h"
#include "tests/paths.h"

namespace {

using namespace sf::store;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using sf::Code;
using sf::Result;
using sf::test::Race;
using sf::test::SharedMariaDb;
using sf::test::Succeeded;

TEST_CASE("Migrate: an empty database gets this program's version, and a second call does nothing",
          "[host]") {
  Database database(SharedMariaDb().FreshDatabase());
  const auto first = Migrate(database);
  INFO((first ? "" : first.error().message));
  REQUIRE(first);
  CHECK(first->from == 0);
  CHECK(first->to == NewestStep());
  const auto second = Migrate(database);
  REQUIRE(second);
  CHECK(second->from == NewestStep());
  CHECK(second->to == NewestStep());
}

TEST_CASE("Migrate: only one of four daemons that start together changes the schema", "[host]") {
  const DatabaseOptions options = SharedMariaDb().FreshDatabase();
  const auto results = Race(4, [&](int) {
    Database own(options);
    return Migrate(own);
  });
  CHECK(Succeeded(results) == 4);
  CHECK(std::count_if(results.begin(), results.end(),
                      [](const auto& done) { return done && done->from == 0; }) == 1);
}

// The lock was once requested by a statement of 60 s, which exceeded the connection's timeout.
TEST_CASE("Migrate: waits for another daemon for longer than one statement may take", "[host]") {
  DatabaseOptions options = SharedMariaDb().FreshDatabase();
  Database other(options);
  options.statement_timeout = 2s;
  options.patience = 2s;
  Database database(options);
  Result<Migration> migrated;
  std::latch held(2);
  std::jthread waiting([&] {
    held.arrive_and_wait();
    migrated = Migrate(database);
  });
  const auto holding = other.OnOneConnection<void>([&](Session& session) -> Result<void> {
    TRY(session.Query("SELECT GET_LOCK(CONCAT('sf-migrate-', SHA1(DATABASE())), 0)"));
    held.arrive_and_wait();
    TRY(session.Query("SELECT SLEEP(3.5)"));
    TRY(session.Query("SELECT RELEASE_LOCK(CONCAT('sf-migrate-', SHA1(DATABASE())))"));
    return {};
  });
  waiting.join();
  CHECK(holding);
  INFO((migrated ? "" : migrated.error().message));
  CHECK(migrated);
}

TEST_CASE("Migrate: a schema_version up to the limit is used, and one above it is refused",
          "[host]") {
  Database database(SharedMariaDb().FreshDatabase());
  REQUIRE(Migrate(database));
  const auto pretend = [&](int version) {
    REQUIRE(database.Execute("INSERT INTO schema_version VALUES (?, 0)", version));
    return Migrate(database);
  };
  const auto newer = pretend(28);
  REQUIRE(newer);
  CHECK(newer->to == NewestStep());
  const auto too_new = pretend(29);
  REQUIRE_FALSE(too_new);
  CHECK(too_new.error().code == Code::kConflict);
  CHECK_THAT(too_new.error().message, Contains("upgrade this sf-node"));
}

TEST_CASE("Migrate: schema_version stays at 24, and any number of later steps is used", "[host]") {
  Database database(SharedMariaDb().FreshDatabase());
  REQUIRE(Migrate(database));
  CHECK(database.Query("SELECT MAX(version) FROM schema_version")->at(0).Integer(0) == 24);
  REQUIRE(database.Execute("INSERT INTO schema_steps VALUES (?, 0)", NewestStep() + 5));
  const auto newer = Migrate(database);
  REQUIRE(newer);
  CHECK(newer->from == NewestStep() + 5);
  CHECK(newer->to == newer->from);
}

TEST_CASE("Migrate: a statement that fails is named with its version", "[host]") {
  Database database(SharedMariaDb().FreshDatabase());
  REQUIRE(database.Execute("CREATE TABLE nodes (somebody_elses INT)"));
  for (int attempt = 0; attempt < 2; ++attempt) {  // The lock was released.
    const auto refused = Migrate(database);
    REQUIRE_FALSE(refused);
    CHECK_THAT(refused.error().message,
               Contains("schema version 1") && Contains("CREATE TABLE") && Contains("exists"));
  }
}

/// The first `versions` of the schema, and how many statements of the next.
struct Break {
  int versions;
  std::size_t statements;
};

std::vector<std::string> StatementsOf(int version) {
  std::ifstream file(
      fmt::format("{}/node/store/schema/{:03}.sql", sf::test::SourceFolder(), version));
  return SplitStatements(std::string(std::istreambuf_iterator<char>(file), {}));
}

std::vector<std::string> SchemaOf(Database& database) {
  std::vector<std::string> all;
  for (const char* sql :
       {"SELECT CONCAT_WS('.', table_name, column_name, column_type, column_default, is_nullable)"
        " FROM information_schema.columns WHERE table_schema = DATABASE() ORDER BY 1",
        "SELECT CONCAT_WS('.', table_name, index_name, seq_in_index, column_name)"
        " FROM information_schema.statistics WHERE table_schema = DATABASE() ORDER BY 1",
        "SELECT name FROM namespaces"}) {
    const auto rows = database.Query(sql);
    REQUIRE(rows);
    for (const auto& row : *rows) all.push_back(row.Text(0));
  }
  return all;
}

TEST_CASE("Migrate: of the files of schema 36, only those that were checked in full are disks",
          "[host]") {
  Store store(SharedMariaDb().FreshDatabase(), sf::NodeId("n1"), {});
  REQUIRE(store.database.OnOneConnection<void>(
      [](Session& session) { return MakeTables(session, 36); }));
  REQUIRE(store.database.Execute("INSERT INTO schema_version VALUES (?, 0)", kSchemaVersion));
  REQUIRE(store.database.Execute("INSERT INTO schema_steps (step, applied_at) VALUES (36, 0)"));
  REQUIRE(store.database.Execute(
      "INSERT INTO blobs (uuid, sha256, sha512, size, fetched_size, fetched_at, last_used, "
      "virtual_size,"
      " source_format, `stored`) VALUES ('1', 'plain', '', 1, 1, 0, 0, 9, 'qcow2', 1),"
      " ('2', 'fetched', '', 1, 1, 0, 0, 9, 'vmdk', 0), ('3', 'foreign', '', 1, 1, 0, 0, 9, "
      "'vmdk', 1),"
      " ('4', 'packed', '', 1, 1, 0, 0, 0, '', 1)"));
  CHECK(Migrate(store.database).value().from == 36);
  const auto blobs = store.blobs.List({}).value();
  std::vector<std::string_view> states;
  for (const sf::StoredBlob& stored : blobs) states.push_back(ToString(stored.blob.inspection));
  CHECK(states == std::vector<std::string_view>{"disk", "disk", "pending", "pending"});
}

// A daemon that was stopped during a migration once left a schema that no later one could use:
// error 1061.
TEST_CASE("Migrate: a migration that was interrupted between any two statements is completed",
          "[host][slow]") {
  Database whole(SharedMariaDb().FreshDatabase());
  REQUIRE(Migrate(whole));
  const auto expected = SchemaOf(whole);
  std::vector<Break> breaks;
  for (int version = 1; version <= NewestStep(); ++version) {
    for (std::size_t done = 1; done <= StatementsOf(version).size(); ++done) {
      breaks.push_back({version - 1, done});
    }
  }
  CHECK(breaks.size() > 40);
  for (const Break& at : breaks) {
    const int versions = at.versions;
    const std::size_t statements = at.statements;
    INFO(versions << " versions and " << statements << " statements");
    Database database(SharedMariaDb().FreshDatabase());
    REQUIRE(database.OnOneConnection<void>([&](Session& session) -> Result<void> {
      TRY(
          session.ExecuteScript("CREATE TABLE schema_version (version INT NOT NULL PRIMARY KEY,"
                                " applied_at DOUBLE NOT NULL)"));
      for (int version = 1; version <= versions + 1; ++version) {
        auto todo = StatementsOf(version);
        if (version > versions) todo.resize(statements);
        for (const std::string& statement : todo) TRY(session.ExecuteScript(statement));
        if (version > versions) break;
        const char* const table = version <= kSchemaVersion ? "schema_version" : "schema_steps";
        TRY(session.Execute(fmt::format("INSERT INTO {} VALUES (?, 0)", table), version));
      }
      return {};
    }));
    const auto finished = Migrate(database);
    INFO((finished ? "" : finished.error().message));
    REQUIRE(finished);
    CHECK(finished->from == versions);
    CHECK(SchemaOf(database) == expected);
  }
}

TEST_CASE("Migrate: waits for a table that somebody reads, and lets others read it", "[host]") {
  DatabaseOptions options = SharedMariaDb().FreshDatabase();
  Database patient(options);
  options.statement_timeout = 2s;
  Database database(options);
  const int older = 17;  // Version 18 alters instances.
  REQUIRE(patient.OnOneConnection<void>([&](Session& session) -> Result<void> {
    TRY(MakeTables(session, older));
    return session.ExecuteScript(fmt::format("INSERT INTO schema_version VALUES ({}, 0)", older));
  }));
  Database others(options);
  std::future<Result<Migration>> migrated;
  REQUIRE(others.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Query("SELECT COUNT(*) FROM instances"));
    if (!migrated.valid()) {
      migrated = std::async(std::launch::async, [&] { return Migrate(database); });
    }
    // For longer than any statement of a node may take.
    for (int i = 0; i < 8; ++i) {
      CHECK(migrated.wait_for(500ms) == std::future_status::timeout);
      CHECK(others.Query("SELECT COUNT(*) FROM instances"));
      TRY(session.Query("SELECT 1"));
    }
    return {};
  }));
  const auto done = migrated.get();
  INFO((done ? "" : done.error().message));
  REQUIRE(done);
  CHECK(done->from == older);
  CHECK(done->to == NewestStep());
}

TEST_CASE("Migrate: an instance of schema 37 has no undo, and its snapshot no name", "[host]") {
  Store store(SharedMariaDb().FreshDatabase(), sf::NodeId("n1"), {});
  REQUIRE(store.database.OnOneConnection<void>([&](Session& session) -> Result<void> {
    TRY(MakeTables(session, 37));
    TRY(session.Execute("INSERT INTO schema_version VALUES (24, 0)"));
    TRY(session.Execute("INSERT INTO schema_steps VALUES (37, 0)"));
    TRY(session.Execute(
        "INSERT INTO instances (uuid, name, namespace, node, state, error_message, power_state,"
        " cpus, memory_mb, disk_gb, spec, metadata, created_at, updated_at)"
        " VALUES ('old', 'box', 'system', 'n1', 'created', '', 'on', 1, 64, 1, ?, '{}', 1, 1)",
        R"({"cpus": 1, "memory": 64, "disks": [{"size": 1}]})"));
    TRY(session.Execute(
        "INSERT INTO snapshots (blob_uuid, artifact_uuid, instance_uuid, node, device, state,"
        " error_message, created_at) VALUES ('b', 'a', 'old', 'n1', 'vda', 'initial', '', 1)"));
    return {};
  }));
  CHECK(Migrate(store.database).value().from == 37);
  const sf::Instance box = store.instances.Find(sf::InstanceId("old")).value();
  CHECK(box.undo_until == 0);
  CHECK(GuestIdOf(box) == box.uuid);
  CHECK(store.snapshots.List(box).value().size() == 1);
  CHECK(store.named_snapshots.List(box).value().empty());
}

TEST_CASE("Migrate: text is Unicode compared byte by byte, whatever the server's default",
          "[host]") {
  Database database(SharedMariaDb().FreshDatabase());
  REQUIRE(database.Execute("ALTER DATABASE CHARACTER SET latin1"));
  REQUIRE(Migrate(database));
  REQUIRE(database.Execute("INSERT INTO cluster VALUES ('a', ?), ('A', 'other')", "\U0001F600"));
  const auto rows = database.Query("SELECT value FROM cluster WHERE name = 'a'").value();
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].Text(0) == "\U0001F600");
}

}  // namespace
