// SPDX-License-Identifier: Apache-2.0
#include "node/store/sql/server_settings.h"

#include "tests/catch.h"

namespace sf::store {
namespace {

TEST_CASE("AdviseOnFlush: advises 3 only for MariaDB, because MySQL lowers it to 2") {
  CHECK(AdviseOnFlush("11.8.3-MariaDB-0+deb13u1", "3").empty());
  CHECK(AdviseOnFlush("10.11.14-MariaDB", "1").starts_with("set innodb_flush_log_at_trx_commit=3"));
  CHECK(AdviseOnFlush("8.0.42-33.1", "1").empty());
  CHECK(AdviseOnFlush("8.0.42-33.1", "2").starts_with("set innodb_flush_log_at_trx_commit=1"));
}

}  // namespace
}  // namespace sf::store
