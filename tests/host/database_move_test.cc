// SPDX-License-Identifier: Apache-2.0
#include "node/store/database_move.h"

#include "node/store/dump.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace {

using namespace sf::store;
using Catch::Matchers::Contains;
using sf::Code;
using sf::Result;

std::vector<nlohmann::json> PartsOf(Database& database) {
  std::vector<nlohmann::json> parts;
  const auto done = Dump(
      database, [](const DumpHead&) { return Result<void>(); },
      [&](const nlohmann::json& part) -> Result<void> {
        parts.push_back(part);
        return {};
      });
  REQUIRE(done);
  return parts;
}

TEST_CASE("Database move: rows can be copied meanwhile, but neither read nor changed", "[host]") {
  sf::test::TestStore store;
  REQUIRE(store.cluster.GetOrMake("id", "c1"));
  const auto before = PartsOf(store.database);
  REQUIRE(SetTablesAside(store.database));
  REQUIRE(SetTablesAside(store.database));

  CHECK(store.nodes.List().error().code == Code::kUnavailable);
  CHECK(store.cluster.GetOrMake("saved_at", "y").error().code == Code::kUnavailable);
  CHECK_FALSE(NewAddress(store.database));
  const auto refused = Migrate(store.database);  // as by a node that starts
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kUnavailable);
  CHECK_THAT(refused.error().message, Contains("is being moved"));
  CHECK(PartsOf(store.database) == before);

  REQUIRE(PutTablesBack(store.database));
  CHECK(store.nodes.List().value().size() == 1);
  CHECK(PartsOf(store.database) == before);
}

TEST_CASE("Database move: the old server says where the database is now", "[host]") {
  sf::test::TestStore store;
  CHECK_FALSE(NewAddress(store.database));
  REQUIRE(SetTablesAside(store.database));
  REQUIRE(LeaveNewAddress(store.database, "mysql://a:b@192.0.2.1/c", ""));
  CHECK(NewAddress(store.database).value() == "mysql://a:b@192.0.2.1/c");
  // Servers with sql_require_primary_key refuse other tables.
  CHECK(store.database.Query("SHOW KEYS FROM new_address WHERE key_name = 'PRIMARY'")
            .value()
            .size() == 1);
  CHECK_FALSE(Migrate(store.database));
}

}  // namespace
