// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/metrics.h"
#include "node/store/sql/database.h"

namespace sql {
class Connection;
class PreparedStatement;
}  // namespace sql

namespace sf::store {

/// By default, a server allows 16,382 prepared statements in total (max_prepared_stmt_count). With
/// this limit per connection, about fifty daemons with eight connections each stay below it.
inline constexpr std::size_t kPreparedPerConnection = 40;

/// Why a statement failed.
enum class Failure {
  kNone,
  kDeadlock,
  kServerGone,
  kRefused,  ///< no new connections for now, but open ones work
  kFull,
  kNoTable,
  kOther
};
/// Whether a retry may succeed, later or on another host.
inline bool IsAway(Failure failure) {
  return failure == Failure::kServerGone || failure == Failure::kRefused;
}

/// One connection and its prepared statements. Used by one thread at a time.
class Session::Connection {
 public:
  struct Counters {
    Durations statements;  ///< including failed ones
    Durations connects;
    Durations pings;
    Count commits = 0;
    Count deadlocks = 0;  ///< and lock timeouts
    Count gone = 0;       ///< statements and connection attempts that no server answered
    Count full = 0;       ///< statements that the server had no disk space for
    std::atomic<std::chrono::steady_clock::time_point> last_full = {};
  };

  explicit Connection(Counters& counters);
  /// A closed connection with the settings of `other`.
  Connection(const Connection& other);
  ~Connection();

  Result<void> Open(const DatabaseOptions::Host& host, const DatabaseOptions& options,
                    std::chrono::milliseconds timeout);
  /// Opens it on its host, with another timeout for answers. The lock timeouts stay the same.
  Result<void> Reopen(std::chrono::seconds read_timeout);
  void Close();
  bool open() const { return connection_ != nullptr; }
  /// Makes one round trip, which waits for no lock and for no other copy of the database.
  Result<void> Ping();
  /// Call before a change. One outside a transaction cannot be repeated, so this tests a connection
  /// that was idle. Queries and transactions save that round trip.
  Result<void> CheckBeforeChange();
  /// Whether the host belongs to a Galera cluster. kUnavailable if it does but is not ready: it is
  /// still catching up with the others, or is cut off from most of them.
  Result<bool> CheckReady();

  Result<std::int64_t> Execute(std::string_view sql, const std::vector<Parameter>& values);
  Result<std::vector<Row>> Query(std::string_view sql, const std::vector<Parameter>& values);
  Result<void> Script(std::string_view statement);
  bool in_transaction() const { return in_transaction_; }
  Result<void> Begin();
  Result<void> Commit();
  void Rollback();

  static Connection& Of(Session& session) { return session.connection_; }

  Failure last_failure = Failure::kNone;
  bool may_have_changed = false;  ///< a statement other than a query was sent outside a transaction
  bool may_have_committed = false;  ///< since the pool has last looked
  std::chrono::steady_clock::time_point last_used;
  int generation = 0;   ///< of the pool, when it was opened
  bool synced = true;   ///< as of CheckReady(): not busy with a transfer to or from another member
  int replicas = 0;     ///< members of the Galera cluster, as of CheckReady()
  std::string members;  ///< their addresses, as HOST:PORT with commas

 private:
  struct Prepared;

  Result<void> Open(std::chrono::milliseconds timeout, std::chrono::milliseconds read_timeout);

  /// Throws if the connection was lost, because the caller may have ignored the previous error.
  sql::Connection& Live() const;
  sql::PreparedStatement& Prepare(std::string_view sql);
  void CheckTransactionIsOpen();  ///< Throws the error of a deadlock if not.
  static void Bind(sql::PreparedStatement& statement, const std::vector<Parameter>& values);

  template <class T>
  Result<T> Guarded(const std::function<T()>& body) {
    return Guarded(counters_.statements, body);
  }
  template <class T>
  Result<T> Guarded(Durations& took, const std::function<T()>& body);
  void Note(Failure failure);

  Counters& counters_;
  DatabaseOptions::Host host_;
  DatabaseOptions options_;
  bool in_transaction_ = false;
  std::optional<double> test_time_;  ///< The server has this one: see TestTime().
  std::chrono::steady_clock::time_point last_answer_;
  std::unique_ptr<sql::Connection> connection_;
  std::list<Prepared> prepared_;  // Most recently used first.
};

}  // namespace sf::store
