// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

#include "node/store/sql/database.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"
#include "tests/waiting.h"

namespace sf::test {

/// A database with a table of counters: name and value.
struct Counters : store::Database {
  explicit Counters(store::DatabaseOptions options) : Database(options) {
    // The short timeouts of a test are not meant for its preparation.
    options.patience = options.statement_timeout = kDeadline;
    Database patient(std::move(options));
    REQUIRE(
        patient.Execute("CREATE TABLE IF NOT EXISTS counters (name VARCHAR(20) PRIMARY KEY,"
                        " value BIGINT NOT NULL) CHARACTER SET utf8mb4"));
    REQUIRE(patient.Execute("INSERT IGNORE INTO counters VALUES ('a', 0), ('b', 0)"));
    REQUIRE(Query("SELECT 1"));  // Tests begin with an open connection.
  }
  std::int64_t Value(const char* name) {
    return Query("SELECT value FROM counters WHERE name = ?", name).value().at(0).Integer(0);
  }
};

inline constexpr char kIncrement[] = "UPDATE counters SET value = value + 1 WHERE name = ?";

inline store::DatabaseOptions Fresh(std::chrono::milliseconds patience = kDeadline,
                                    std::size_t connections = 8) {
  store::DatabaseOptions options = SharedMariaDb().FreshDatabase();
  options.patience = patience;
  options.connections = connections;
  return options;
}

}  // namespace sf::test
