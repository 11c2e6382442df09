// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <concepts>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "node/base/metrics.h"
#include "node/base/result.h"

namespace sf::store {

/// A value bound to a `?`.
using Parameter = std::variant<std::nullptr_t, std::int64_t, double, std::string>;

/// One row of a result. Columns are numbered from 0.
class Row {
 public:
  explicit Row(std::vector<std::optional<std::string>> columns) : columns_(std::move(columns)) {}

  bool IsNull(std::size_t column) const { return !columns_.at(column); }
  const std::string& Text(std::size_t column) const;  ///< "" for NULL
  std::int64_t Integer(std::size_t column) const;     ///< 0 for NULL
  double Real(std::size_t column) const;              ///< 0 for NULL; six decimals

 private:
  std::vector<std::optional<std::string>> columns_;
};

struct DatabaseOptions {
  struct Host {
    std::string name;
    int port = 3306;
    bool operator==(const Host&) const = default;
  };
  std::vector<Host> hosts;  ///< at least one; tried in order
  std::string user;
  std::string password;
  std::string database;
  /// A PEM file. The server must have a certificate for its name or address by this authority.
  std::string authority = {};            ///< empty: no TLS
  bool unverified_without_file = false;  ///< While that file is missing, any server is trusted.
  std::size_t connections = 8;
  std::chrono::milliseconds connect_timeout{2000};
  std::chrono::seconds statement_timeout{5};
  /// Maximum time that a call waits for a free connection and for a database that is away.
  std::chrono::milliseconds patience{5000};
  /// A file with newer passwords, one on each line. It is read for each connection, and need not
  /// exist.
  std::string password_file = {};
};

/// Returns the passwords to try, in order: those of the file, and then `password`.
std::vector<std::string> PasswordsOf(const DatabaseOptions& options);

/// A connection while one thread uses it. Each statement is prepared once per connection. Values
/// are always bound, and never part of a statement's text.
class Session {
 public:
  class Connection;

  explicit Session(Connection& connection, bool rehearses = false)
      : connection_(connection), rehearses_(rehearses) {}

  /// Whether all changes will be rolled back.
  bool rehearses() const { return rehearses_; }

  template <class... Values>
  Result<std::int64_t> Execute(std::string_view sql, Values&&... values) {
    return ExecuteBound(sql, {Bind(std::forward<Values>(values))...});
  }
  template <class... Values>
  Result<std::vector<Row>> Query(std::string_view sql, Values&&... values) {
    return QueryBound(sql, {Bind(std::forward<Values>(values))...});
  }

  /// Returns the number of changed rows. A row that an UPDATE matches but does not change is not
  /// counted.
  Result<std::int64_t> ExecuteBound(std::string_view sql, const std::vector<Parameter>& values);
  Result<std::vector<Row>> QueryBound(std::string_view sql, const std::vector<Parameter>& values);
  /// For statements without values, such as those of schema files. Not prepared. In a transaction,
  /// the statement must not commit by itself, because it may be retried.
  Result<void> ExecuteScript(std::string_view statement);

  template <class Value>
  static Parameter Bind(Value&& value) {
    using Plain = std::remove_cvref_t<Value>;
    if constexpr (std::same_as<Plain, Parameter>) {
      return std::forward<Value>(value);
    } else if constexpr (std::integral<Plain>) {
      return static_cast<std::int64_t>(value);
    } else if constexpr (std::floating_point<Plain>) {
      return static_cast<double>(value);
    } else if constexpr (requires { value.value; }) {  // an Id
      return value.value;
    } else {
      return std::string(std::forward<Value>(value));
    }
  }

 private:
  Connection& connection_;
  bool rehearses_;
};

/// A database is far if a round trip to it takes this long. A change makes dozens of them.
inline constexpr std::chrono::milliseconds kFarRoundTrip{5};

/// How a transaction is meant to end.
enum class Finish : std::uint8_t { kCommit, kRollBack };

/// MySQL, through a limited pool of connections, all to one of its hosts (see ChooseHost()). They
/// are opened again when the server is back. If the server is gone, a call is retried for
/// `patience`, unless it may already have changed something, and then fails with kUnavailable.
/// Deadlocks are retried as well.
///
/// Thread: HTTP or worker (blocks).
class Database {
 public:
  explicit Database(DatabaseOptions options);
  /// A database within the open transaction of `session`, which `outer` has begun. Its own
  /// transactions are savepoints. Only the calls that take SQL or a body may be used.
  Database(const Database& outer, Session& session, Finish finish);
  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  template <class... Values>
  Result<std::vector<Row>> Query(std::string_view sql, Values&&... values) {
    return WithSession<std::vector<Row>>(
        Mode::kSingle, [&](Session& session) { return session.Query(sql, values...); });
  }
  template <class... Values>
  Result<std::int64_t> Execute(std::string_view sql, Values&&... values) {
    return WithSession<std::int64_t>(
        Mode::kSingle, [&](Session& session) { return session.Execute(sql, values...); });
  }

  /// Runs `body` in one transaction, which is rolled back if `body` returns an error. After a
  /// deadlock or a lost connection, `body` runs again, so it must not keep state between runs.
  template <class T>
  Result<T> Transaction(const std::function<Result<T>(Session&)>& body) {
    return WithSession<T>(Mode::kTransaction, body);
  }

  /// Runs `body` on one connection without a transaction, for example for GET_LOCK, which belongs
  /// to a connection. `body` runs again if the connection broke after it had sent only queries.
  template <class T>
  Result<T> OnOneConnection(const std::function<Result<T>(Session&)>& body) {
    return WithSession<T>(Mode::kSingle, body);
  }

  /// Whether all changes will be rolled back.
  bool rehearses() const { return rehearses_; }
  /// Whether it works within the transaction of another one.
  bool is_nested() const { return enclosing_ != nullptr; }
  /// kUnavailable if the server has ended the enclosing transaction, as after a deadlock.
  Result<void> CheckEnclosing() const;

  /// Uses the first host that is ready, in the order of the options. So the daemon returns to an
  /// earlier host that is back, and leaves a silent one before its calls time out. A transaction
  /// ends on the host where it began. Call every few seconds, from one thread at a time. Does
  /// nothing with only one host, or while the database is not used.
  void ChooseHost();
  /// The database has other hosts now. Call from one thread at a time.
  void SetHosts(const std::vector<DatabaseOptions::Host>& hosts);
  /// Replaces all connections before their next use.
  void Reconnect();
  /// So many nodes use the server's connections. The more there are, the sooner this one closes
  /// those that it does not need.
  void ShareWith(std::size_t nodes);
  /// Pings the idle connections, so that the server keeps them, and measures the round trip. Call
  /// every ten seconds, just after another call, because this opens no connection.
  void KeepAlive();
  /// Returns the round trip to the host in use, or 0 if it was never measured.
  std::chrono::microseconds round_trip() const;
  /// The index of the host in use.
  std::size_t host() const;
  std::string host_name() const;
  /// The number of hosts, whether they answer or not.
  std::size_t host_count() const;
  /// The number of replicas that are synced or in use; 0 with one host.
  std::uint64_t replicas() const;
  struct UnreadyHosts {
    std::vector<std::string> missing;
    std::vector<std::string> behind;  ///< connected, but desynced, in a transfer, or catching up
  };
  /// The names of the other hosts. There are none if Galera knows the hosts by other names.
  UnreadyHosts unready_hosts() const;
  /// Whether a statement has failed for a full disk in the last seconds.
  bool WasFullLately() const;

  /// The number of statements since the start. Benchmarks use it.
  std::int64_t statements() const;
  /// Returns when the last commit of this node ended. One with an unknown outcome counts, too.
  std::chrono::steady_clock::time_point last_commit() const;
  void AddMetrics(Metrics& metrics) const;

 private:
  enum class Mode { kSingle, kTransaction };
  struct Pool;

  template <class T>
  Result<T> WithSession(Mode mode, const std::function<Result<T>(Session&)>& body) {
    std::optional<Result<T>> outcome;
    const Result<void> done = Attempt(mode, [&](Session& session) -> Result<void> {
      outcome = body(session);
      if (!*outcome) return std::unexpected(outcome->error());
      return {};
    });
    if (!done) return std::unexpected(done.error());
    return *std::move(outcome);
  }
  Result<void> Attempt(Mode mode, const std::function<Result<void>(Session&)>& body);
  Result<void> AttemptNested(Mode mode, const std::function<Result<void>(Session&)>& body);

  std::unique_ptr<Pool> pool_;  ///< null if it is nested
  Session* const enclosing_ = nullptr;
  const int depth_ = 0;
  const bool rehearses_ = false;
};

/// SQL for "`column` is one of `ids`". Appends the IDs to the statement's `values`.
template <class Id>
std::string AnyOf(std::string_view column, const std::vector<Id>& ids,
                  std::vector<Parameter>& values) {
  std::string marks;
  for (const Id& id : ids) {
    marks += marks.empty() ? "?" : ",?";
    values.emplace_back(id.value);
  }
  return fmt::format("{} IN ({})", column, marks);
}

}  // namespace sf::store
