// SPDX-License-Identifier: Apache-2.0
#include "node/store/database_move.h"

#include "node/store/schema.h"
#include "node/store/sql/connection.h"

namespace sf::store {
namespace {

constexpr int kAttempts = 10;

Result<bool> AreAside(Session& session) {
  return !TRY(session.Query("SELECT 1 FROM information_schema.tables WHERE table_schema ="
                            " DATABASE() AND table_name = CONCAT(?, 'schema_version')",
                            kAside))
              .empty();
}

/// In one statement, which happens wholly or not at all. It waits for transactions that use a
/// table, but only for seconds, because all others wait for it.
Result<void> RenameAll(Session& session, std::string_view from, std::string_view to) {
  const auto tables =
      TRY(session.Query("SELECT SUBSTRING(table_name, ?) FROM information_schema.tables"
                        " WHERE table_schema = DATABASE() AND LEFT(table_name, ?) = ?",
                        from.size() + 1, from.size(), from));
  std::string pairs;
  for (const Row& table : tables) {
    pairs += fmt::format("{}`{}{}` TO `{}{}`", pairs.empty() ? "" : ", ", from, table.Text(0), to,
                         table.Text(0));
  }
  Result<void> done;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    done = session.ExecuteScript("RENAME TABLE " + pairs);
    if (done || Session::Connection::Of(session).last_failure != Failure::kDeadlock) break;
  }
  return done;
}

}  // namespace

Result<void> SetTablesAside(Database& database) {
  return WithSchemaLocked<void>(database, [](Session& session) -> Result<void> {
    if (TRY(AreAside(session))) return {};
    return RenameAll(session, "", kAside);
  });
}

Result<void> PutTablesBack(Database& database) {
  return WithSchemaLocked<void>(database,
                                [](Session& session) { return RenameAll(session, kAside, ""); });
}

Result<void> LeaveNewAddress(Database& database, const std::string& url,
                             const std::string& authority) {
  TRY(database.Execute(
      "CREATE TABLE new_address (id TINYINT PRIMARY KEY, url TEXT NOT NULL, authority TEXT)"));
  TRY(database.Execute("INSERT INTO new_address VALUES (1, ?, ?)", url, authority));
  return {};
}

Result<std::string> NewAddress(Database& database) {
  const auto rows = TRY(database.Query("SELECT url FROM new_address"));
  if (rows.empty()) return Fail(Code::kNotFound, "the database has not moved yet");
  return rows.front().Text(0);
}

std::string NewAuthority(Database& database) {
  const auto rows = database.Query("SELECT authority FROM new_address");
  return rows && !rows->empty() ? rows->front().Text(0) : "";
}

Result<void> CheckNotAside(Session& session) {
  if (!TRY(AreAside(session))) return {};
  return Fail(Code::kUnavailable,
              "the database is being moved to another server; if the move was interrupted, run "
              "sudo sf-node database move again");
}

}  // namespace sf::store
