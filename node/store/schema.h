// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The schema is made in steps, the numbered files of node/store/schema. Steps up to this one are
/// recorded in the table schema_version, and later ones in schema_steps, where they stop no daemon.
/// So a step must only add what the previous release can ignore. Never raise this number: it tells
/// which steps a database has taken.
inline constexpr int kSchemaVersion = 24;

/// A daemon refuses a database whose schema_version is above this limit. That of all earlier
/// releases is lower, so writing this number there keeps them from starting: see nodes/upgrade.h.
/// Each release raises it by one.
inline constexpr int kVersionLimit = 28;

/// The last step that this program knows.
int NewestStep();

/// The last step that a database has completed; 0 if there is none. `prefix` begins the names of
/// its tables.
Result<int> StoredStep(Session& session, std::string_view prefix = {});

/// The last step before and after a migration.
struct Migration {
  int from = 0;
  int to = 0;
};

/// Takes the missing steps, under a database lock, because several daemons may start at once.
/// Accepts any number of steps that it does not know. Refuses a schema_version above kVersionLimit.
/// Calls `before` if it is about to change existing tables.
Result<Migration> Migrate(Database& database, const std::function<Result<void>()>& before = {});

/// Lets the server run this connection's statements for any time.
Result<void> LiftStatementLimit(Session& session);

/// Takes the database lock for the schema. It belongs to the connection.
Result<void> LockSchema(Session& session);
void UnlockSchema(Session& session);

/// Runs `body` on one connection under the schema's lock. A daemon that starts meanwhile waits.
template <class T>
Result<T> WithSchemaLocked(Database& database, const std::function<Result<T>(Session&)>& body) {
  return database.OnOneConnection<T>([&](Session& session) -> Result<T> {
    TRY(LockSchema(session));
    auto done = body(session);
    UnlockSchema(session);
    return done;
  });
}

/// Creates the tables up to `step` in an empty database. The caller has to record the
/// steps. Until then, daemons take the database for an interrupted restore, and refuse it.
Result<void> MakeTables(Session& session, int step);

/// Splits `script` into statements, at each `;` that ends a line, and removes comments.
std::vector<std::string> SplitStatements(std::string_view script);

}  // namespace sf::store
