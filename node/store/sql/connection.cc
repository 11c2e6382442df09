// SPDX-License-Identifier: Apache-2.0
#include "node/store/sql/connection.h"

#include <cppconn/connection.h>
#include <cppconn/driver.h>
#include <cppconn/exception.h>
#include <cppconn/prepared_statement.h>
#include <cppconn/resultset.h>
#include <cppconn/resultset_metadata.h>
#include <cppconn/statement.h>

#include <algorithm>
#include <map>
#include <utility>

#include "node/base/file.h"
#include "node/base/test_point.h"

namespace sf::store {
namespace {

using Clock = std::chrono::steady_clock;

// A connection that was idle for longer may have been closed by the server.
constexpr std::chrono::milliseconds kTrustedIdle{500};
// The server closes connections that are idle for longer.
constexpr std::chrono::seconds kIdleLimit{30};

Failure Classify(int error) {
  switch (error) {
    case 1205:  // lock wait timeout
    case 1213:  // deadlock
    case 1467:  // MariaDB: one of these two, on the lock of an AUTO_INCREMENT column
      return Failure::kDeadlock;
    case 1040:                            // too many connections
    case 1129:                            // this host had too many connection errors
    case 1203:                            // too many connections of this user
    case 1226: return Failure::kRefused;  // a limit of this user
    case 1047:                            // Galera: not ready
    case 1053:                            // server shutdown in progress
    case 1290:                            // read-only
    case 1836:                            // read-only, too
    case 1927:                            // connection was killed
    case 1969:                            // time limit: the same as our own timeout
    case 2002:                            // cannot connect
    case 2003:
    case 2005:  // unknown host
    case 2006:  // gone away
    case 2013:  // lost during query
    case 2026:  // TLS
    case 2055:
    case 3024:  // MySQL: time limit
    case 3169:  // MySQL: session was killed
    case 4031:  // MySQL: disconnected because of inactivity
      return Failure::kServerGone;
    case 3:  // error writing a file
    case 20:
    case 1021:  // disk full
    case 1026:  // error writing a file
    case 1030:  // the storage engine's own error, such as ENOSPC
    case 1114:  // table full: with InnoDB, the disk is full
      return Failure::kFull;
    case 1146: return Failure::kNoTable;
    default: return Failure::kOther;
  }
}

sql::SQLException LostConnection() {
  constexpr int kLost = 2013;
  return {"the connection was lost", "08S01", kLost};
}

Error ToError(const sql::SQLException& e) {
  constexpr int kDuplicateKey = 1062;
  constexpr int kCorruptKey = 1034;
  const int number = e.getErrorCode();
  if (number == kDuplicateKey) return {Code::kConflict, e.what()};
  switch (Classify(number)) {
    case Failure::kServerGone:
      return {Code::kUnavailable, fmt::format("the database is unavailable: {}", e.what())};
    case Failure::kRefused:
      return {Code::kUnavailable,
              fmt::format("the database refuses further connections from this host: {}", e.what())};
    case Failure::kDeadlock:
      return {Code::kUnavailable, fmt::format("the database is too busy: {}", e.what())};
    case Failure::kFull:
      return {Code::kUnavailable, fmt::format("the database cannot write: {}", e.what())};
    case Failure::kNoTable:
      return {Code::kUnavailable,
              fmt::format("the database is being moved or restored: {}", e.what())};
    default: break;
  }
  // InnoDB also returns this if tmpdir is full, where it sorts the keys of a new index.
  const char* const other_cause = number == kCorruptKey ? "; or the server's tmpdir is full" : "";
  return {Code::kInternal, fmt::format("database error {}: {}{}", number, e.what(), other_cause)};
}

Result<void> AddTlsOptions(const DatabaseOptions& options, sql::ConnectOptionsMap& map) {
  if (options.authority.empty()) return {};
  const bool verifies = Exists(options.authority);
  if (!verifies && !options.unverified_without_file)
    return Fail(Code::kUnavailable, "the file {} (SQL_TLS_CA) does not exist", options.authority);
  // With a list of ciphers alone, the connector uses TLS if the server offers it.
  map[verifies ? "sslCA" : "sslCipher"] = sql::SQLString(verifies ? options.authority : "HIGH");
  map["sslVerify"] = verifies;
  // With Oracle's client library, only this option checks the name. MariaDB's build ignores it.
  map["OPT_SSL_MODE"] = int{verifies ? sql::SSL_MODE_VERIFY_IDENTITY : sql::SSL_MODE_PREFERRED};
  return {};
}

/// During a rotation, the server may have either of two passwords.
sql::Connection* ConnectWithAny(sql::ConnectOptionsMap& map,
                                const std::vector<std::string>& passwords) {
  constexpr int kAccessDenied = 1045;
  for (std::size_t i = 0;; ++i) {
    map["password"] = sql::SQLString(passwords.at(i));
    try {
      return get_driver_instance()->connect(map);
    } catch (const sql::SQLException& e) {
      if (e.getErrorCode() != kAccessDenied || i + 1 == passwords.size()) throw;
    }
  }
}

}  // namespace

struct Session::Connection::Prepared {
  std::string sql;
  std::unique_ptr<sql::PreparedStatement> statement;
};

template <class T>
Result<T> Session::Connection::Guarded(Durations& took, const std::function<T()>& body) {
  const Stopwatch watch(took);
  try {
    if (const auto time = TestTime();
        connection_ && std::exchange(test_time_, time) != time && time) {
      const std::unique_ptr<sql::Statement> plain(connection_->createStatement());
      plain->execute(fmt::format("SET timestamp = {:.6f}", *time));
    }
    T answer = body();
    last_answer_ = Clock::now();
    return answer;
  } catch (const sql::SQLException& e) {
    Note(Classify(e.getErrorCode()));
    if (last_failure == Failure::kServerGone) Close();
    return std::unexpected(ToError(e));
  } catch (const std::exception& e) {
    last_failure = Failure::kOther;
    return Fail(Code::kInternal, "database error: {}", e.what());
  }
}

void Session::Connection::Note(Failure failure) {
  last_failure = failure;
  if (failure == Failure::kDeadlock) ++counters_.deadlocks;
  if (IsAway(failure)) ++counters_.gone;
  if (failure == Failure::kFull) {
    ++counters_.full;
    counters_.last_full = Clock::now();
  }
}

Session::Connection::Connection(Counters& counters) : counters_(counters) {
  // The first call initialises a library. Later calls may come from any thread.
  get_driver_instance();
}
Session::Connection::Connection(const Connection& other)
    : counters_(other.counters_), host_(other.host_), options_(other.options_) {}
Session::Connection::~Connection() = default;

void Session::Connection::Close() {
  prepared_.clear();
  test_time_.reset();
  connection_.reset();
}

Result<void> Session::Connection::Open(const DatabaseOptions::Host& host,
                                       const DatabaseOptions& options,
                                       std::chrono::milliseconds timeout) {
  host_ = host;
  options_ = options;
  return Open(timeout,
              std::min<std::chrono::milliseconds>(options.patience, options.statement_timeout));
}

Result<void> Session::Connection::Reopen(std::chrono::seconds read_timeout) {
  return Open(options_.connect_timeout, read_timeout);
}

Result<void> Session::Connection::Open(std::chrono::milliseconds timeout,
                                       std::chrono::milliseconds read_timeout) {
  Close();
  last_failure = Failure::kNone;
  // The connector accepts only whole seconds, and so does the server for its locks.
  const auto seconds = [](auto time) {
    return static_cast<int>(std::chrono::ceil<std::chrono::seconds>(time).count());
  };
  const auto most =
      std::min<std::chrono::milliseconds>(options_.patience, options_.statement_timeout);
  sql::ConnectOptionsMap map;
  map["hostName"] = sql::SQLString(fmt::format("tcp://{}:{}", host_.name, host_.port));
  map["userName"] = sql::SQLString(options_.user);
  map["schema"] = sql::SQLString(options_.database);
  map["OPT_CONNECT_TIMEOUT"] = seconds(timeout);
  map["OPT_READ_TIMEOUT"] = seconds(read_timeout);
  map["OPT_WRITE_TIMEOUT"] = seconds(most);
  map["OPT_CHARSET_NAME"] = sql::SQLString("utf8mb4");
  map["OPT_SET_CHARSET_NAME"] = sql::SQLString("utf8mb4");
  TRY(AddTlsOptions(options_, map));
  // The server's lock timeout is shorter than our read timeout. Otherwise, the server could execute
  // a statement after its caller was told that it had failed.
  //
  // If a client loses its power or its network in a transaction, its locks block all others until
  // the server notices, by default after hours. MariaDB has a timeout for idle transactions, here
  // after M!. MySQL has only the one for idle connections. Each server ignores the settings of the
  // other.
  //
  // The server ends a statement when we stop waiting for it, or it would run beside its retries.
  // MySQL does so only for queries.
  const std::string settings = fmt::format(
      "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',"
      " time_zone = '+00:00', group_concat_max_len = 16777216,"
      " innodb_lock_wait_timeout = {0}, lock_wait_timeout = {0}, wait_timeout = {1},"
      " net_read_timeout = {2}, net_write_timeout = {2}"
      " /*M!100300 , tx_isolation = 'READ-COMMITTED', idle_transaction_timeout = {3},"
      " max_statement_time = {4} */"
      " /*!80000 , transaction_isolation = 'READ-COMMITTED', max_execution_time = {4}000 */",
      seconds(most / 2), kIdleLimit.count(), seconds(most), seconds(2 * most),
      seconds(read_timeout));
  const auto opened = Guarded<bool>(counters_.connects, [&] {
    connection_.reset(ConnectWithAny(map, PasswordsOf(options_)));
    const std::unique_ptr<sql::Statement> plain(connection_->createStatement());
    plain->execute(settings);
    return true;
  });
  if (!opened) {
    Close();  // It may be open without the settings.
    return std::unexpected(opened.error());
  }
  // While the daemons switch to another host, they use two hosts for some seconds. A change that
  // the other host has acknowledged was received here, but may not be applied yet. With this
  // setting, each statement waits until it is.
  if (options_.hosts.size() > 1 && TRY(CheckReady())) {
    TRY(Script("SET SESSION wsrep_sync_wait = 7"));
  }
  last_used = Clock::now();
  return {};
}

Result<void> Session::Connection::Ping() {
  TRY(Guarded<bool>(counters_.pings, [this] {
    if (!Live().isValid()) throw LostConnection();
    return true;
  }));
  return {};
}

Result<void> Session::Connection::CheckBeforeChange() {
  if (in_transaction_ || Clock::now() - last_answer_ < kTrustedIdle) return {};
  return Ping();
}

Result<bool> Session::Connection::CheckReady() {
  last_failure = Failure::kNone;
  const auto galera = TRY(Query("SHOW GLOBAL VARIABLES LIKE 'wsrep_on'", {}));
  if (galera.empty() || galera[0].Text(1) != "ON") return false;
  std::map<std::string, std::string> status;
  for (const Row& row : TRY(Query("SHOW GLOBAL STATUS WHERE variable_name IN ('wsrep_ready',"
                                  " 'wsrep_cluster_size', 'wsrep_local_state',"
                                  " 'wsrep_incoming_addresses', 'wsrep_desync_count')",
                                  {}))) {
    status[row.Text(0)] = row.Text(1);
  }
  replicas = static_cast<int>(Row({status["wsrep_cluster_size"]}).Integer(0));
  members = status["wsrep_incoming_addresses"];
  // After a desync, the state changes only when the earlier changes are applied.
  synced =
      status["wsrep_local_state"] == "4" && Row({status["wsrep_desync_count"]}).Integer(0) == 0;
  if (status["wsrep_ready"] == "ON") return true;
  last_failure = Failure::kServerGone;
  Close();
  return Fail(Code::kUnavailable, "the database is unavailable: the replica is not ready");
}

sql::Connection& Session::Connection::Live() const {
  if (!connection_) throw LostConnection();
  return *connection_;
}

sql::PreparedStatement& Session::Connection::Prepare(std::string_view sql) {
  const auto found = std::find_if(prepared_.begin(), prepared_.end(),
                                  [&](const Prepared& entry) { return entry.sql == sql; });
  if (found != prepared_.end()) {
    prepared_.splice(prepared_.begin(), prepared_, found);
  } else {
    if (prepared_.size() >= kPreparedPerConnection) prepared_.pop_back();
    prepared_.push_front(
        {std::string(sql), std::unique_ptr<sql::PreparedStatement>(
                               Live().prepareStatement(sql::SQLString(sql.data(), sql.size())))});
    if (in_transaction_ && options_.hosts.size() > 1) CheckTransactionIsOpen();
  }
  return *prepared_.front().statement;
}

// If another Galera server wins a conflict while MariaDB prepares or closes a statement, MariaDB
// may roll back without an error. Each later statement would then commit by itself.
void Session::Connection::CheckTransactionIsOpen() {
  constexpr int kDeadlock = 1213;
  const std::unique_ptr<sql::Statement> plain(Live().createStatement());
  const std::unique_ptr<sql::ResultSet> open(
      plain->executeQuery("SELECT 1 FROM DUAL /*M! WHERE @@in_transaction */"));
  if (!open->next())
    throw sql::SQLException("a conflict has ended the transaction", "40001", kDeadlock);
}

void Session::Connection::Bind(sql::PreparedStatement& statement,
                               const std::vector<Parameter>& values) {
  unsigned int position = 0;
  for (const Parameter& value : values) {
    ++position;
    if (const auto* text = std::get_if<std::string>(&value)) {
      statement.setString(position, sql::SQLString(text->data(), text->size()));
    } else if (const auto* integer = std::get_if<std::int64_t>(&value)) {
      statement.setInt64(position, *integer);
    } else if (const auto* real = std::get_if<double>(&value)) {
      statement.setDouble(position, *real);
    } else {
      statement.setNull(position, 0);
    }
  }
}

Result<std::int64_t> Session::Connection::Execute(std::string_view sql,
                                                  const std::vector<Parameter>& values) {
  TRY(CheckBeforeChange());
  const bool before = std::exchange(may_have_changed, may_have_changed || !in_transaction_);
  auto done = Guarded<std::int64_t>([&] {
    sql::PreparedStatement& statement = Prepare(sql);
    Bind(statement, values);
    const auto changed = static_cast<std::int64_t>(statement.executeUpdate());
    if (!in_transaction_) ++counters_.commits;
    return changed;
  });
  // A statement that did not get a lock has changed nothing.
  if (!done && last_failure == Failure::kDeadlock) may_have_changed = before;
  if (!in_transaction_ && done != 0) may_have_committed = true;
  return done;
}

Result<std::vector<Row>> Session::Connection::Query(std::string_view sql,
                                                    const std::vector<Parameter>& values) {
  return Guarded<std::vector<Row>>([&] {
    sql::PreparedStatement& statement = Prepare(sql);
    Bind(statement, values);
    const std::unique_ptr<sql::ResultSet> result(statement.executeQuery());
    const unsigned int columns = result->getMetaData()->getColumnCount();
    std::vector<Row> rows;
    rows.reserve(result->rowsCount());
    while (result->next()) {
      std::vector<std::optional<std::string>> row(columns);
      for (unsigned int i = 0; i < columns; ++i) {
        const sql::SQLString text = result->getString(i + 1);
        if (!result->wasNull()) row[i] = text.asStdString();
      }
      rows.emplace_back(std::move(row));
    }
    return rows;
  });
}

Result<void> Session::Connection::Script(std::string_view statement) {
  const Result<bool> done = Guarded<bool>([&] {
    const std::unique_ptr<sql::Statement> plain(Live().createStatement());
    return plain->execute(sql::SQLString(statement.data(), statement.size()));
  });
  if (!done) return std::unexpected(done.error());
  return {};
}

Result<void> Session::Connection::Begin() {
  in_transaction_ = true;
  return Script("START TRANSACTION");
}

Result<void> Session::Connection::Commit() {
  TestPoint("database", "commit");
  in_transaction_ = false;
  may_have_committed = true;
  const Result<void> done = Script("COMMIT");
  if (done) {
    ++counters_.commits;
    return {};
  }
  if (last_failure == Failure::kDeadlock) return done;
  // The server may have committed before the connection broke. So the commit is not retried, and
  // the caller has to read the row, as after a crash.
  last_failure = Failure::kOther;
  return WithUnknownOutcome(Fail(Code::kUnavailable,
                                 "the database connection was lost during a commit; the change may "
                                 "or may not have been made"));
}

void Session::Connection::Rollback() {
  in_transaction_ = false;
  if (!connection_) return;
  if (!Script("ROLLBACK")) Close();
}

}  // namespace sf::store
