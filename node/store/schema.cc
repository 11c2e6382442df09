// SPDX-License-Identifier: Apache-2.0
#include "node/store/schema.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "node/base/log.h"
#include "node/store/database_move.h"
#include "node/store/schema_change.h"
#include "node/store/schema_files.h"
#include "node/store/schema_lock.h"
#include "node/store/sql/connection.h"

namespace sf::store {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

// Maximum time to wait for a table that others use, and for one statement, which takes minutes on a
// large table. Without a limit, the loss of the server would be noticed only after hours.
constexpr std::chrono::seconds kLongestWait = 1h;
constexpr std::chrono::seconds kLockPause = 1s;
constexpr std::chrono::seconds kBetweenLogs = 10s;

constexpr int kLockWaitSeconds = 60;

constexpr char kVersionTable[] =
    "CREATE TABLE IF NOT EXISTS schema_version (version INT NOT NULL PRIMARY KEY,"
    " applied_at DOUBLE NOT NULL)";
// The comment of the table of versions. While that table is empty, it marks an unfinished restore,
// because a restore fills it in its last commit.
constexpr char kRestoring[] = "made by a restore";

Result<std::string> LockNameOf(Session& session) {
  return SchemaLockName(TRY(session.Query("SELECT DATABASE()")).at(0).Text(0));
}

Result<int> Highest(Session& session, std::string_view column, const std::string& table) {
  const auto rows =
      TRY(session.Query(fmt::format("SELECT COALESCE(MAX({}), 0) FROM {}", column, table)));
  return static_cast<int>(rows.at(0).Integer(0));
}

/// From the stored step to that of this program, unless the stored one is newer.
Result<Migration> Plan(Session& session) {
  const int version = TRY(Highest(session, "version", "schema_version"));
  if (version > kVersionLimit) {
    return Fail(Code::kConflict,
                "database schema version {} is too new: a later release has stored something that "
                "this one would misread; upgrade this sf-node, or restore the backup from before "
                "the upgrade",
                version);
  }
  const int stored = TRY(StoredStep(session));
  return Migration{stored, std::max(stored, NewestStep())};
}

/// Also for a new database.
Result<Migration> PlanLocked(Session& session) {
  TRY(CheckNotAside(session));
  TRY(session.ExecuteScript(kVersionTable));
  return Plan(session);
}

Result<void> RefuseHalfARestore(Session& session) {
  const auto comment =
      TRY(session.Query("SELECT table_comment FROM information_schema.tables"
                        " WHERE table_schema = DATABASE() AND table_name = 'schema_version'"));
  if (comment.at(0).Text(0) != kRestoring) return {};
  return Fail(Code::kConflict,
              "schema version 1: the database is incomplete, because a restore was interrupted; "
              "run sf-node restore --replace again");
}

Result<TableShape> ReadShape(Session& session, const std::string& table) {
  TableShape shape;
  for (const Row& row : TRY(session.Query("SELECT column_name FROM information_schema.columns"
                                          " WHERE table_schema = DATABASE() AND table_name = ?",
                                          table))) {
    shape.columns.insert(row.Text(0));
  }
  for (const Row& row :
       TRY(session.Query("SELECT DISTINCT index_name FROM information_schema.statistics"
                         " WHERE table_schema = DATABASE() AND table_name = ?",
                         table))) {
    shape.keys.insert(row.Text(0));
  }
  return shape;
}

/// The connections that have been in their present state for longest. One of them uses the table,
/// unless it belongs to another user: the server shows those only with the privilege PROCESS.
std::string OldestConnections(Session& session) {
  const auto rows = session.Query(
      "SELECT id, user, host, command, time FROM information_schema.processlist"
      " WHERE db = DATABASE() AND id <> CONNECTION_ID() ORDER BY time DESC LIMIT 3");
  if (!rows) return rows.error().message;
  std::string all;
  for (const Row& row : *rows) {
    all += fmt::format("{}{} of {}@{} ({} for {} s)", all.empty() ? "" : ", ", row.Text(0),
                       row.Text(1), row.Text(2), row.Text(3), row.Text(4));
  }
  const auto sees_all = session.Query(
      "SELECT 1 FROM information_schema.user_privileges WHERE privilege_type = 'PROCESS'");
  if (sees_all && sees_all->empty()) {
    all += all.empty() ? "" : "; ";
    all += "for those of other users, run SHOW PROCESSLIST as root";
  }
  return all;
}

/// While a statement waits for a table, the server lets no other one use it. So the statement times
/// out after seconds (see Connection::Open()), lets the others continue, and is retried.
Result<void> ExecuteWhenFree(Session& session, const std::string& statement) {
  const Clock::time_point begun = Clock::now();
  Clock::time_point next_log = begun;
  for (;;) {
    const auto done = session.ExecuteScript(statement);
    const Clock::time_point now = Clock::now();
    const bool was_locked_out = Session::Connection::Of(session).last_failure == Failure::kDeadlock;
    if (done || !was_locked_out || now - begun > kLongestWait) return done;
    if (now >= next_log) {
      log::Warn(
          "the migration waits for a table that somebody uses table={} waited={}s"
          " oldest_connections=\"{}\"",
          ChangedTable(statement),
          std::chrono::duration_cast<std::chrono::seconds>(now - begun).count(),
          OldestConnections(session));
      next_log = now + kBetweenLogs;
    }
    std::this_thread::sleep_for(kLockPause);
  }
}

/// In MySQL, a statement that changes the schema commits, so a step is not a transaction. It is
/// recorded at the end. After an interruption, only the missing changes are made.
Result<void> Apply(Session& session, const SchemaFile& file) {
  for (const std::string& statement : SplitStatements(file.text)) {
    const std::string table = ChangedTable(statement);
    const std::string left =
        table.empty() ? statement : LeftToDo(statement, TRY(ReadShape(session, table)));
    if (left.empty()) continue;
    const auto done = ExecuteWhenFree(session, left);
    // The row exists already: the step was interrupted after it.
    if (done || (table.empty() && done.error().code == Code::kConflict)) continue;
    return Fail(done.error().code, "schema version {}: {} (in: {:.80})", file.step,
                done.error().message, left);
  }
  return {};
}

Result<Migration> MigrateLocked(Session& session) {
  const Migration migration = TRY(PlanLocked(session));
  if (migration.from == 0) TRY(RefuseHalfARestore(session));
  for (const SchemaFile& file : kSchemaFiles) {
    if (file.step <= migration.from) continue;
    if (migration.from > 0) log::Info("migrating the schema version={}", file.step);
    TRY(Apply(session, file));
    const char* const table = file.step <= kSchemaVersion ? "schema_version" : "schema_steps";
    TRY(session.Execute(fmt::format("INSERT INTO {} VALUES (?, UNIX_TIMESTAMP(NOW(6)))", table),
                        file.step));
  }
  return migration;
}

}  // namespace

int NewestStep() { return std::rbegin(kSchemaFiles)->step; }

Result<int> StoredStep(Session& session, std::string_view prefix) {
  const int version = TRY(Highest(session, "version", fmt::format("{}schema_version", prefix)));
  if (version < kSchemaVersion) return version;
  const int step = TRY(Highest(session, "step", fmt::format("{}schema_steps", prefix)));
  return std::max(version, step);
}

Result<Migration> Migrate(Database& database, const std::function<Result<void>()>& before) {
  // Nodes that start together would wait for each other's lock, each with a connection.
  const Migration seen =
      TRY(database.OnOneConnection<Migration>([](Session& session) -> Result<Migration> {
        auto plan = Plan(session);
        if (plan || Session::Connection::Of(session).last_failure != Failure::kNoTable) return plan;
        return Migration{0, NewestStep()};
      }));
  if (seen.from == seen.to) return seen;
  const Migration planned = TRY(WithSchemaLocked<Migration>(database, PlanLocked));
  if (planned.from == planned.to) return planned;
  if (planned.from > 0 && before) TRY(before());
  return database.OnOneConnection<Migration>([](Session& session) -> Result<Migration> {
    Session::Connection own(Session::Connection::Of(session));
    TRY(own.Reopen(kLongestWait));
    Session patient(own);
    TRY(LiftStatementLimit(patient));
    TRY(LockSchema(patient));
    auto done = MigrateLocked(patient);
    UnlockSchema(patient);
    return done;
  });
}

Result<void> LiftStatementLimit(Session& session) {
  return session.ExecuteScript(
      "SET SESSION /*M!100300 max_statement_time */ /*!80000 max_execution_time */ = 0");
}

Result<void> LockSchema(Session& session) {
  const std::string name = TRY(LockNameOf(session));
  // In steps of a second, which is well below the connection's timeout for a statement.
  for (int waited = 0; waited < kLockWaitSeconds; ++waited) {
    if (TRY(session.Query("SELECT GET_LOCK(?, 1)", name)).at(0).Integer(0) == 1) return {};
    if (waited % kBetweenLogs.count() != 0) continue;
    const auto holder = TRY(session.Query("SELECT IS_USED_LOCK(?)", name));
    log::Info(
        "waiting for another daemon that migrates the schema, or a backup that reads it"
        " connection={}",
        holder.at(0).Text(0));
  }
  return Fail(Code::kUnavailable,
              "the schema has been locked for {} s by another daemon's migration or by a backup",
              kLockWaitSeconds);
}

void UnlockSchema(Session& session) {
  // If this fails the connection is gone, and the lock with it.
  if (const auto name = LockNameOf(session)) (void)session.Query("SELECT RELEASE_LOCK(?)", *name);
}

Result<void> MakeTables(Session& session, int step) {
  TRY(session.ExecuteScript(fmt::format("{} COMMENT '{}'", kVersionTable, kRestoring)));
  for (const SchemaFile& file : kSchemaFiles) {
    if (file.step <= step) TRY(Apply(session, file));
  }
  return {};
}

std::vector<std::string> SplitStatements(std::string_view script) {
  std::vector<std::string> statements;
  std::string statement;
  while (!script.empty()) {
    const std::size_t end = script.find('\n');
    std::string_view line = script.substr(0, end);
    script.remove_prefix(end == std::string_view::npos ? script.size() : end + 1);
    if (const std::size_t text = line.find_first_not_of(" \t");
        text == std::string_view::npos || line.substr(text).starts_with("--")) {
      continue;
    }
    const bool last = line.back() == ';';
    if (last) line.remove_suffix(1);
    statement.append(line).push_back('\n');
    if (last) statements.push_back(std::exchange(statement, {}));
  }
  if (!statement.empty()) statements.push_back(std::move(statement));
  return statements;
}

}  // namespace sf::store
