// SPDX-License-Identifier: Apache-2.0
#include "node/store/dump.h"

#include "tests/catch.h"
#include "tests/host/test_store.h"
#include "tests/waiting.h"

namespace {

using namespace sf::store;
using Catch::Matchers::Contains;
using nlohmann::json;
using sf::Code;
using sf::Fail;
using sf::Result;
using sf::test::SharedMariaDb;

using Parts = std::vector<json>;

struct Dumped {
  DumpHead head;
  Parts parts;
};

Dumped DumpOf(Database& database, const std::function<void()>& meanwhile = nullptr) {
  Dumped dumped;
  const auto done = Dump(
      database,
      [&](const DumpHead& head) -> Result<void> {
        dumped.head = head;
        if (meanwhile) meanwhile();
        return {};
      },
      [&](const json& part) -> Result<void> {
        dumped.parts.push_back(part);
        return {};
      });
  INFO((done ? "" : done.error().message));
  REQUIRE(done);
  return dumped;
}

/// All of `parts`, and then the end, or an error.
DumpSource SourceOf(const Parts& parts, bool fails = false) {
  return [&parts, fails, at = std::size_t{0}]() mutable -> Result<std::optional<json>> {
    if (at < parts.size()) return std::optional<json>(parts[at++]);
    if (fails) return Fail(Code::kCorrupt, "it ends in the middle");
    return std::nullopt;
  };
}

/// A database of its own, whose one connection can be told from those of others.
struct Target {
  static DatabaseOptions OneConnection() {
    DatabaseOptions fresh = SharedMariaDb().FreshDatabase();
    fresh.connections = 1;
    return fresh;
  }
  /// Creates the tables, with a cluster.
  void Begin() {
    REQUIRE(Migrate(database));
    REQUIRE(database.Execute("INSERT INTO cluster VALUES ('id', 'c1')"));
  }
  std::size_t Tables() { return database.Query("SHOW TABLES").value().size(); }

  const DatabaseOptions options = OneConnection();
  Database database{options};
};

/// Values that are easily lost on the way.
void FillOddly(sf::test::TestStore& store) {
  store.MakeBuilt(std::string(64, 'a'));
  for (int i = 0; i < 250; ++i) {  // more than are read at once
    REQUIRE(store.events.Add({sf::Action::kNodeLost,
                              store.n1,
                              {{"reason", fmt::format("{} '\\\"\n\U0001F600", i)}, {"i", i}}}));
    REQUIRE(store.database.Execute(
        "INSERT INTO blob_locations (blob_uuid, node, bytes)"
        " VALUES (?, ?, ?)",
        fmt::format("blob-{}", i % 10), fmt::format("node-{}", i / 10), std::int64_t{1} << 62));
  }
  REQUIRE(store.database.Execute("INSERT INTO image_sources (url_hash, etag) VALUES ('x', ?)",
                                 std::string("\xff\x00'\xfe", 4)));
  REQUIRE(store.database.Execute("UPDATE nodes SET heartbeat = 1790000000.1234567"));
  REQUIRE(store.cluster.GetOrMake("id", "c1"));
}

TEST_CASE("Dump: every value is restored exactly", "[host]") {
  sf::test::TestStore store;
  FillOddly(store);
  const Dumped before = DumpOf(store.database);
  CHECK(before.head.schema == NewestStep());
  CHECK(before.head.cluster_id == "c1");
  CHECK(before.head.taken_at.size() == std::string("2026-03-01T03:12:44Z").size());
  CHECK(before.parts.size() > 500);

  Target target;
  const auto loaded = Load(target.database, before.head.schema, false, SourceOf(before.parts));
  INFO((loaded ? "" : loaded.error().message));
  REQUIRE(loaded);
  const Dumped after = DumpOf(target.database);
  CHECK(after.parts == before.parts);
  CHECK(Migrate(target.database)->from == NewestStep());
  // New rows come after the old ones.
  REQUIRE(target.database.Execute(
      "INSERT INTO events (object_type, object, timestamp, type, node, message, extra)"
      " VALUES ('', '', 0, '', '', 'last', '')"));
  const auto last = target.database.Query("SELECT message FROM events ORDER BY id DESC LIMIT 1");
  CHECK(last->at(0).Text(0) == "last");
}

TEST_CASE("Dump: shows a single moment, whatever is written meanwhile", "[host]") {
  Target source;
  source.Begin();
  const Dumped before = DumpOf(source.database);
  const Dumped during = DumpOf(source.database, [&] {
    Database other(source.options);
    REQUIRE(other.Execute("UPDATE cluster SET value = 'c2'"));
    REQUIRE(other.Execute("DELETE FROM namespaces"));
  });
  CHECK(during.parts == before.parts);
}

TEST_CASE("Dump: a daemon that starts during a dump waits with its migration", "[host]") {
  Target source;
  source.Begin();
  // There must be something to migrate.
  REQUIRE(source.database.Execute("DELETE FROM schema_version WHERE version = ?", kSchemaVersion));
  REQUIRE(source.database.Execute("DELETE FROM schema_steps"));
  std::atomic<bool> migrated = false;
  std::jthread daemon;
  DumpOf(source.database, [&] {
    daemon = std::jthread([&] {
      Database other(source.options);
      migrated = Migrate(other).has_value();
    });
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
    CHECK_FALSE(migrated);
  });
  daemon.join();
  CHECK(migrated);
}

TEST_CASE("Dump: a database without a cluster is refused", "[host]") {
  Target target;
  const auto refused = Dump(
      target.database, [](const DumpHead&) -> Result<void> { return {}; },
      [](const json&) -> Result<void> { return {}; });
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kNotFound);
  CHECK(target.Tables() == 0);
}

TEST_CASE("Load: a load that fails in the middle leaves no tables", "[host]") {
  sf::test::TestStore store;
  FillOddly(store);
  const Dumped dumped = DumpOf(store.database);
  Target target;
  const auto failed =
      Load(target.database, dumped.head.schema, false, SourceOf(dumped.parts, true));
  REQUIRE_FALSE(failed);
  CHECK(failed.error().message == "it ends in the middle");
  CHECK(target.Tables() == 0);
  Parts odd = dumped.parts;
  odd.front() = {{"table", "cluster"}, {"columns", {"name", "worth"}}};
  odd.resize(1);
  CHECK_THAT(Load(target.database, dumped.head.schema, false, SourceOf(odd)).error().message,
             Contains("no column \"worth\""));
  CHECK(target.Tables() == 0);
  CHECK(Load(target.database, dumped.head.schema, false, SourceOf(dumped.parts)));
}

TEST_CASE("Load: no daemon takes an unfinished load for an empty database", "[host]") {
  sf::test::TestStore store;
  REQUIRE(store.cluster.GetOrMake("id", "c1"));
  const Dumped dumped = DumpOf(store.database);
  Target target;
  const auto looks = [&]() -> Result<std::optional<json>> {
    Database other(target.options);
    CHECK(other.Query("SELECT * FROM cluster")->empty());
    CHECK(other.Query("SELECT * FROM schema_version")->empty());
    return Fail(Code::kCorrupt, "stop");
  };
  CHECK_FALSE(Load(target.database, dumped.head.schema, false, looks));

  // The state after the machine has lost its power during a load.
  REQUIRE(target.database.OnOneConnection<void>(
      [&](Session& session) { return MakeTables(session, NewestStep()); }));
  const auto refused = Migrate(target.database);
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message, Contains("schema version 1") && Contains("incomplete"));
  // The load can be repeated.
  const auto repeated = Load(target.database, dumped.head.schema, true, SourceOf(dumped.parts));
  if (!repeated) FAIL(repeated.error().message);
}

TEST_CASE("Load: many rows are committed before the cluster's id and the version", "[host]") {
  sf::test::TestStore store;
  REQUIRE(store.cluster.GetOrMake("id", "c1"));
  Dumped dumped = DumpOf(store.database);
  dumped.parts.push_back({{"table", "tombstones"}, {"columns", {"object", "ended_at"}}});
  for (int i = 0; i < 6000; ++i) dumped.parts.push_back(json::array({std::to_string(i), "1"}));
  Target target;
  const DumpSource source = SourceOf(dumped.parts);
  const auto looks_at_end = [&] {
    auto part = source();
    if (part.value()) return part;
    Database other(target.options);
    CHECK_FALSE(other.Query("SELECT * FROM tombstones")->empty());
    CHECK(other.Query("SELECT * FROM cluster")->empty());
    CHECK(other.Query("SELECT * FROM schema_version")->empty());
    return part;
  };
  REQUIRE(Load(target.database, dumped.head.schema, false, looks_at_end));
  CHECK(target.database.Query("SELECT * FROM tombstones")->size() == 6000);
}

TEST_CASE("Load: a database that is in use, has live nodes or has tables is not changed",
          "[host]") {
  sf::test::TestStore store;
  REQUIRE(store.cluster.GetOrMake("id", "c1"));
  const Dumped dumped = DumpOf(store.database);
  Target target;
  REQUIRE(Load(target.database, dumped.head.schema, false, SourceOf(dumped.parts)));
  const auto refusal = [&](bool drop) {
    const auto refused = Load(target.database, dumped.head.schema, drop, SourceOf(dumped.parts));
    if (refused) return std::string("no error");
    CHECK(refused.error().code == Code::kConflict);
    CHECK(DumpOf(target.database).parts.size() == dumped.parts.size());
    return refused.error().message;
  };
  // The node's heartbeat is that of the store, a moment ago.
  CHECK_THAT(refusal(true), Contains("sent a heartbeat within the last 30 s: n1"));
  REQUIRE(target.database.Execute("UPDATE nodes SET heartbeat = heartbeat - 31"));
  CHECK_THAT(refusal(false), Contains("not empty") && Contains("--replace"));
  {
    Database other(target.options);
    REQUIRE(other.Query("SELECT 1"));
    CHECK_THAT(refusal(true), Contains("in use from") && Contains("stop sf-node"));
  }
  REQUIRE(target.database.Execute("UPDATE nodes SET state = 'stopped', heartbeat = 4e9"));
  std::string last;
  // The server notices late that a client has gone.
  sf::test::Eventually([&] { return (last = refusal(true)) == "no error"; });
  CHECK(last == "no error");
  CHECK(DumpOf(target.database).parts == dumped.parts);
}

TEST_CASE("Dump: the head counts the steps of a newer release", "[host]") {
  Target source;
  source.Begin();
  REQUIRE(source.database.Execute("INSERT INTO schema_steps VALUES (?, 0)", NewestStep() + 3));
  CHECK(DumpOf(source.database).head.schema == NewestStep() + 3);
}

TEST_CASE("Load: an older schema is restored as it was, and can be migrated", "[host]") {
  const int older = kSchemaVersion - 1;
  Target source;
  REQUIRE(source.database.OnOneConnection<void>(
      [&](Session& session) { return MakeTables(session, older); }));
  REQUIRE(source.database.Execute("INSERT INTO schema_version VALUES (?, 0)", older));
  REQUIRE(source.database.Execute("INSERT INTO cluster VALUES ('id', 'c1')"));
  const Dumped dumped = DumpOf(source.database);
  CHECK(dumped.head.schema == older);
  Target target;
  REQUIRE(Load(target.database, older, false, SourceOf(dumped.parts)));
  CHECK(DumpOf(target.database).parts == dumped.parts);
  const auto migrated = Migrate(target.database);
  REQUIRE(migrated);
  CHECK(migrated->from == older);
  CHECK(migrated->to == NewestStep());
}

// The next statement was once sent through a connection that no longer existed.
TEST_CASE("Session: after the connection was lost, all further statements fail", "[host]") {
  Target target;
  const auto done = target.database.OnOneConnection<void>([](Session& session) -> Result<void> {
    (void)session.ExecuteScript("KILL CONNECTION_ID()");
    CHECK_FALSE(session.Query("SELECT 1"));
    CHECK_FALSE(session.Query("SELECT 2"));
    const auto lost = session.ExecuteScript("SELECT 1");
    CHECK(lost.error().code == Code::kUnavailable);
    return lost;
  });
  CHECK_FALSE(done);
}

}  // namespace
