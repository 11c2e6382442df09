// SPDX-License-Identifier: Apache-2.0
#include "node/store/sql/database.h"

#include <algorithm>
#include <charconv>
#include <thread>
#include <utility>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/published.h"
#include "node/base/test_point.h"
#include "node/base/text.h"
#include "node/store/sql/connection.h"
#include "node/store/sql/server_gate.h"

namespace sf::store {
namespace {

using Clock = std::chrono::steady_clock;

// A connection is closed after it was idle for this long: with its prepared statements it takes 300
// kB here, and one of the server's 151 connections, which all nodes share. With many nodes, a
// change that concerns all of them would otherwise use up the connections.
constexpr std::chrono::milliseconds kKeptUnused{2000};
constexpr std::chrono::milliseconds kKeptByMany{100};
constexpr std::size_t kMany = 50;
// At a far server, a new connection and its statements cost many round trips. So few nodes keep
// theirs, because the server has enough for all of them.
constexpr std::chrono::minutes kKeptWhenFar{10};
constexpr std::size_t kFew = 15;
// The quickest of so many pings counts, so that load is not taken for distance.
constexpr int kPings = 3;
constexpr std::chrono::milliseconds kRetryPause{100};
constexpr int kDeadlockAttempts = 10;

template <class T>
T ParseNumber(const std::string& text) {
  T value{};
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

std::vector<std::string> PasswordsOf(const DatabaseOptions& options) {
  std::vector<std::string> passwords;
  if (!options.password_file.empty())
    passwords = SplitAt(ReadWhole(options.password_file).value_or(""), '\n');
  passwords.push_back(options.password);
  return passwords;
}

const std::string& Row::Text(std::size_t column) const {
  static const std::string kEmpty;
  const auto& value = columns_.at(column);
  return value ? *value : kEmpty;
}
std::int64_t Row::Integer(std::size_t column) const {
  return ParseNumber<std::int64_t>(Text(column));
}
double Row::Real(std::size_t column) const { return ParseNumber<double>(Text(column)); }

Result<std::int64_t> Session::ExecuteBound(std::string_view sql,
                                           const std::vector<Parameter>& values) {
  return connection_.Execute(sql, values);
}
Result<std::vector<Row>> Session::QueryBound(std::string_view sql,
                                             const std::vector<Parameter>& values) {
  return connection_.Query(sql, values);
}
Result<void> Session::ExecuteScript(std::string_view statement) {
  TRY(connection_.CheckBeforeChange());
  if (!connection_.in_transaction()) connection_.may_have_changed = true;
  connection_.may_have_committed = true;
  return connection_.Script(statement);
}

struct Database::Pool {
  /// One host. The separate connection is only for ChooseHost().
  struct Server {
    Server(const DatabaseOptions::Host& host, Session::Connection::Counters& counters)
        : gate(host), check(counters) {}

    ServerGate gate;
    Published<Result<void>> refusal;  ///< of the last attempt, for callers who get no turn
    Session::Connection check;
  };
  /// All hosts since the start, so that the number of a host never changes.
  struct Hosts {
    DatabaseOptions options;
    std::vector<std::shared_ptr<Server>> servers;
    std::vector<std::size_t> order;  ///< the numbers of those that have the database now

    std::string Name(std::size_t which) const {
      const DatabaseOptions::Host& named = options.hosts.at(which);
      return fmt::format("{}:{}", named.name, named.port);
    }
  };

  explicit Pool(DatabaseOptions opts) : options(std::move(opts)) {
    for (std::size_t i = 0; i < options.connections; ++i) {
      all.push_back(std::make_unique<Session::Connection>(counters));
      idle.push_back(all.back().get());
    }
    Hosts first{options, {}, {}};
    for (std::size_t i = 0; i < options.hosts.size(); ++i) {
      first.servers.push_back(std::make_shared<Server>(options.hosts[i], counters));
      first.order.push_back(i);
      used[{{"host", first.Name(i)}}] = i == 0 ? 1 : 0;
    }
    hosts.Write(std::move(first));
    closer = std::thread([this] { CloseUnneeded(); });
  }
  ~Pool() {
    {
      const std::lock_guard lock(mutex);
      ended = true;
    }
    to_close.notify_one();
    closer.join();
  }
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  /// Waits until `deadline`. Null if all connections stayed busy.
  Session::Connection* Borrow(Clock::time_point deadline) {
    std::unique_lock lock(mutex);
    if (idle.empty()) ++waits;
    if (!returned.wait_until(lock, deadline, [this] { return !idle.empty(); })) {
      ++timeouts;
      return nullptr;
    }
    // The most recently used one: it is the likeliest to be open, and the rest can stay closed.
    Session::Connection* connection = idle.back();
    idle.pop_back();
    return connection;
  }
  /// Borrows this connection, if it is idle and open.
  bool BorrowIfOpen(Session::Connection* connection) {
    const std::lock_guard lock(mutex);
    const auto found = std::ranges::find(idle, connection);
    if (found == idle.end() || !connection->open()) return false;
    idle.erase(found);
    return true;
  }

  void Return(Session::Connection* connection) {
    {
      const std::lock_guard lock(mutex);
      if (std::exchange(connection->may_have_committed, false)) last_commit = Clock::now();
      // Closed connections come first, and then the open ones by their last use.
      const auto rank = [](const Session::Connection* one) {
        return std::pair(one->open(), one->last_used);
      };
      idle.insert(
          std::ranges::find_if(idle, [&](const auto* one) { return rank(one) > rank(connection); }),
          connection);
      if (connection->open() && std::exchange(all_closed, false)) to_close.notify_one();
    }
    returned.notify_one();
  }
  std::chrono::milliseconds KeptFor() const {
    if (nodes > kMany) return kKeptByMany;
    if (nodes <= kFew && round_trip.load() >= kFarRoundTrip) return kKeptWhenFar;
    return kKeptUnused;
  }

  /// Closes idle connections, each one at its time, until the end. Waits while none is open.
  void CloseUnneeded() {
    std::unique_lock lock(mutex);
    while (!ended) {
      const auto oldest = std::ranges::find_if(idle, &Session::Connection::open);
      if (oldest == idle.end()) {
        all_closed = true;
        to_close.wait(lock, [this] { return ended || !all_closed; });
        continue;
      }
      Session::Connection* const unneeded = *oldest;
      const Clock::time_point due = unneeded->last_used + KeptFor();
      if (Clock::now() < due) {
        // KeptFor() may shrink meanwhile.
        to_close.wait_until(lock, std::min(due, Clock::now() + kKeptUnused),
                            [this] { return ended; });
        continue;
      }
      idle.erase(oldest);  // It counts as in use.
      lock.unlock();
      unneeded->Close();
      Return(unneeded);
      lock.lock();
    }
  }
  /// Returns the `refused` connection to the pool, and borrows an open one if there is any.
  Session::Connection* Exchange(Session::Connection* refused) {
    const std::lock_guard lock(mutex);
    idle.push_front(refused);
    Session::Connection* const other = idle.back();
    idle.pop_back();
    return other;
  }

  /// Opens it on the host in use, or else on the first that is ready, which is then in use: all
  /// that this daemon writes goes to one host. A host that is not synced is the last resort.
  Result<void> Connect(Session::Connection& connection, Clock::time_point deadline) {
    const int as_of = generation;  // read before the host, so that it is never newer
    const std::size_t in_use = host;
    const auto known = hosts.Read();
    std::vector<std::size_t> turns = known->order;
    std::erase(turns, in_use);
    turns.insert(turns.begin(), in_use);
    const std::size_t first_turns = turns.size();
    Result<void> opened;
    for (std::size_t turn = 0; turn < turns.size(); ++turn) {
      const std::size_t which = turns[turn];
      opened = Open(*known, connection, which, deadline);
      if (!opened) {
        if (!IsAway(connection.last_failure)) break;
      } else if (!connection.synced && turn < first_turns) {
        connection.Close();
        turns.push_back(which);
      } else {
        connection.generation = as_of;
        if (which != in_use && Use(which)) Distrust(connection);
        break;
      }
    }
    return opened;
  }
  /// Switches to this host. Returns whether another one was in use.
  bool Use(std::size_t which) {
    const std::size_t before = host.exchange(which);
    if (before == which) return false;
    const auto known = hosts.Read();
    log::Warn("the database is used on another host host={} before={}", known->Name(which),
              known->Name(before));
    used[{{"host", known->Name(before)}}] = 0;
    used[{{"host", known->Name(which)}}] = 1;
    return true;
  }
  std::size_t InUse() const {
    const std::lock_guard lock(mutex);
    return all.size() - idle.size();
  }
  Result<void> Open(const Hosts& known, Session::Connection& connection, std::size_t which,
                    Clock::time_point deadline) {
    connection.last_failure = Failure::kRefused;  // if it never is this thread's turn
    Server& server = *known.servers.at(which);
    Result<void> opened = *server.refusal.Read();
    if (opened) opened = Fail(Code::kUnavailable, "the database is unavailable");
    server.gate.Pass(std::min(deadline, Clock::now() + options.connect_timeout), [&] {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now());
      opened =
          connection.Open(known.options.hosts.at(which), known.options,
                          std::clamp(left, std::chrono::milliseconds(1), options.connect_timeout));
      server.refusal.Write(IsAway(connection.last_failure) ? opened : Result<void>());
      return !IsAway(connection.last_failure);
    });
    if (opened) return {};
    return Fail(opened.error().code, "{} ({})", opened.error().message, known.Name(which));
  }
  /// The connection failed, or is on another host than the others. So those of the same generation
  /// are opened again before their next use. A test of each one would take a whole timeout if the
  /// server is frozen.
  void Distrust(Session::Connection& connection) {
    int of_it = connection.generation;
    if (generation.compare_exchange_strong(of_it, of_it + 1)) ++connection.generation;
  }

  bool Ready(const Hosts& known, std::size_t which) {
    Session::Connection& check = known.servers.at(which)->check;
    if (!check.open() || !check.CheckReady()) {
      DatabaseOptions quick = known.options;
      quick.statement_timeout = std::chrono::ceil<std::chrono::seconds>(options.connect_timeout);
      const auto open = [&] {
        return check.Open(quick.hosts.at(which), quick, options.connect_timeout).has_value();
      };
      if (!known.servers.at(which)->gate.Pass(Clock::now() + options.connect_timeout, open))
        return false;
    }
    return true;
  }

  /// Finds the replicas that are out of service. Galera also lists members that are far behind, so
  /// each member is asked. Call just after Ready() for the `chosen` host.
  void SurveyReplicas(const Hosts& known, std::size_t chosen) {
    const Session::Connection& check = known.servers.at(chosen)->check;
    const std::string members = "," + check.members;
    UnreadyHosts found;
    for (const std::size_t i : known.order) {
      const std::string& name = known.options.hosts.at(i).name;
      if (!members.contains("," + name + ":")) {
        found.missing.push_back(name);
      } else if (i != chosen && !(Ready(known, i) && known.servers.at(i)->check.synced)) {
        found.behind.push_back(name);
      }
    }
    const auto connected = static_cast<std::size_t>(check.replicas);
    if (connected == 0 || found.missing.size() + connected != known.order.size())
      found.missing.clear();
    replicas = connected - std::min(connected, found.behind.size());
    unready.Write(std::move(found));
  }

  const DatabaseOptions options;  ///< as of the start; see `hosts`
  Session::Connection::Counters counters;
  std::vector<std::unique_ptr<Session::Connection>> all;
  Published<Hosts> hosts;
  ByLabels<Count> used;  ///< 1 for the host in use, 0 for others
  Count replicas = 0;    ///< that are synced or in use
  Published<UnreadyHosts> unready;
  Clock::time_point chosen_at;        // only for ChooseHost(), like the next
  std::int64_t chosen_after = -1;     ///< statements
  std::atomic<std::size_t> host = 0;  ///< in use
  std::atomic<int> generation = 0;
  Count waits = 0;                     ///< for a connection
  Count timeouts = 0;                  ///< of these
  std::atomic<std::size_t> nodes = 1;  ///< that share the server
  std::atomic<std::chrono::microseconds> round_trip = {};
  mutable std::mutex mutex;  // guards these:
  std::deque<Session::Connection*> idle;
  Clock::time_point last_commit;
  bool all_closed = false;  ///< the closer waits for an open connection
  bool ended = false;
  std::condition_variable returned, to_close;
  std::thread closer;
};

Database::Database(DatabaseOptions options) : pool_(std::make_unique<Pool>(std::move(options))) {}
Database::Database(const Database& outer, Session& session, Finish finish)
    : enclosing_(&session),
      depth_(outer.depth_ + 1),
      rehearses_(outer.rehearses_ || finish == Finish::kRollBack) {}

Database::~Database() = default;

void Database::ShareWith(std::size_t nodes) { pool_->nodes = nodes; }

void Database::KeepAlive() {
  auto quickest = Clock::duration::max();
  int pings = 0;
  for (const auto& connection : pool_->all) {
    if (!pool_->BorrowIfOpen(connection.get())) continue;
    if (connection->generation != pool_->generation) connection->Close();
    while (connection->open()) {
      const Clock::time_point sent = Clock::now();
      if (!connection->Ping()) {
        pool_->Distrust(*connection);
        break;
      }
      quickest = std::min(quickest, Clock::now() - sent);
      if (++pings >= kPings || quickest < kFarRoundTrip) break;
    }
    pool_->Return(connection.get());
  }
  if (pings > 0) pool_->round_trip = std::chrono::ceil<std::chrono::microseconds>(quickest);
}

std::chrono::microseconds Database::round_trip() const { return pool_->round_trip; }

void Database::ChooseHost() {
  const auto hosts = pool_->hosts.Read();
  // Does nothing right after a previous call.
  if (hosts->servers.size() == 1 || Clock::now() - pool_->chosen_at < kRetryPause) return;
  if (pool_->InUse() == 0 && statements() == pool_->chosen_after &&
      unready_hosts().behind.empty()) {
    for (const auto& server : hosts->servers) server->check.Close();
    return;
  }
  // A host that gives a whole copy to another one is ready, but its tables are locked.
  std::optional<std::size_t> best;
  for (const std::size_t i : hosts->order) {
    if (!pool_->Ready(*hosts, i)) continue;
    const bool synced = hosts->servers.at(i)->check.synced;
    if (synced || !best) best = i;
    if (synced) break;
  }
  if (best && pool_->Use(*best)) ++pool_->generation;
  if (best) pool_->SurveyReplicas(*hosts, *best);
  pool_->chosen_at = Clock::now();
  pool_->chosen_after = statements();
}

void Database::SetHosts(const std::vector<DatabaseOptions::Host>& hosts) {
  Pool::Hosts next = *pool_->hosts.Read();
  auto& known = next.options.hosts;
  const std::vector<std::size_t> before = std::exchange(next.order, {});
  for (const DatabaseOptions::Host& host : hosts) {
    const auto found = std::ranges::find(known, host);
    next.order.push_back(static_cast<std::size_t>(found - known.begin()));
    if (found != known.end()) continue;
    known.push_back(host);
    next.servers.push_back(std::make_shared<Pool::Server>(host, pool_->counters));
    pool_->used[{{"host", next.Name(next.order.back())}}] = 0;
  }
  if (next.order == before) return;
  pool_->hosts.Write(std::move(next));
  ++pool_->generation;  // Open connections do not wait yet for what other hosts have acknowledged.
}
void Database::Reconnect() { ++pool_->generation; }
std::size_t Database::host() const { return pool_->host; }
std::string Database::host_name() const {
  const std::size_t in_use = host();  // It is read first, because the list only grows.
  return pool_->hosts.Read()->options.hosts.at(in_use).name;
}

std::size_t Database::host_count() const { return pool_->hosts.Read()->order.size(); }
std::uint64_t Database::replicas() const { return pool_->replicas; }
Database::UnreadyHosts Database::unready_hosts() const { return *pool_->unready.Read(); }

bool Database::WasFullLately() const {
  constexpr std::chrono::seconds kLately{20};
  return pool_->counters.full > 0 && Clock::now() - pool_->counters.last_full.load() < kLately;
}

std::int64_t Database::statements() const {
  return static_cast<std::int64_t>(pool_->counters.statements.count());
}

Clock::time_point Database::last_commit() const {
  const std::lock_guard lock(pool_->mutex);
  return pool_->last_commit;
}

void Database::AddMetrics(Metrics& metrics) const {
  const Pool& pool = *pool_;
  metrics.Histogram("shakenfist_database_statement_seconds",
                    "Duration of each statement, including the round trip to the database.",
                    pool.counters.statements);
  metrics.Histogram("shakenfist_database_connect_seconds",
                    "Duration of each attempt to connect to the database.", pool.counters.connects);
  metrics.Gauge("shakenfist_database_round_trip_seconds",
                "Ping time to the database host that this node uses.",
                [this] { return std::chrono::duration<double>(round_trip()).count(); });
  metrics.Counter("shakenfist_database_commits_total", "Changes committed by the database.",
                  pool.counters.commits);
  metrics.Counter("shakenfist_database_failures_total",
                  "Failed statements and connection attempts; statements that hit a deadlock are "
                  "usually retried.",
                  "reason",
                  {{"deadlock", pool.counters.deadlocks},
                   {"gone", pool.counters.gone},
                   {"full", pool.counters.full}});
  metrics.Gauge("shakenfist_database_connections_in_use", "Connections currently in use.",
                [&pool] { return static_cast<double>(pool.InUse()); });
  metrics.Gauge("shakenfist_database_connections_limit", "Maximum number of connections.",
                [&pool] { return static_cast<double>(pool.options.connections); });
  metrics.Counter("shakenfist_database_connection_waits_total",
                  "Requests that had to wait for a free connection.", pool.waits);
  metrics.Counter("shakenfist_database_connection_timeouts_total",
                  "Requests that timed out waiting for a free connection.", pool.timeouts);
  metrics.Gauge("shakenfist_database_host_in_use",
                "Which database host this node reads from and writes to.", pool.used);
  metrics.Gauge("shakenfist_database_hosts", "Database hosts, whether available or not.",
                [this] { return static_cast<double>(host_count()); });
  metrics.Gauge("shakenfist_database_replicas",
                "Replicas of the database that are synced or in use; 0 with one host.",
                pool.replicas);
}

Result<void> Database::CheckEnclosing() const {
  const Failure failure = Session::Connection::Of(*enclosing_).last_failure;
  if (failure != Failure::kDeadlock && !IsAway(failure)) return {};
  return Fail(Code::kUnavailable, "the database aborted the transaction");
}

// Once the server has ended the enclosing transaction, each further statement would be committed
// by itself. So none is sent, and the owner of that transaction begins again.
Result<void> Database::AttemptNested(Mode mode, const std::function<Result<void>(Session&)>& body) {
  TRY(CheckEnclosing());
  Session::Connection& connection = Session::Connection::Of(*enclosing_);
  Session session(connection, rehearses_);
  if (mode == Mode::kSingle) return body(session);
  const std::string savepoint = fmt::format("SAVEPOINT level_{}", depth_);
  TRY(connection.Script(savepoint));
  auto done = body(session);
  if (done || !CheckEnclosing()) return done;
  if (!connection.Script("ROLLBACK TO " + savepoint)) connection.last_failure = Failure::kDeadlock;
  return done;
}

Result<void> Database::Attempt(Mode mode, const std::function<Result<void>(Session&)>& body) {
  if (is_nested()) return AttemptNested(mode, body);
  const Clock::time_point deadline = Clock::now() + pool_->options.patience;
  Session::Connection* connection = pool_->Borrow(deadline);
  if (connection == nullptr) {
    return Fail(Code::kUnavailable, "all {} database connections are busy",
                pool_->options.connections);
  }
  Result<void> done;
  for (int attempt = 1;; ++attempt) {
    connection->last_failure = Failure::kNone;
    connection->may_have_changed = false;
    // A call is retried only if nothing can have changed: before anything was sent, after queries,
    // and in a transaction, which was not committed. A single statement that was cut off may have
    // been executed, and is not sent twice.
    const bool trusted = connection->generation == pool_->generation;
    done = trusted && connection->open() ? Result<void>{} : pool_->Connect(*connection, deadline);
    if (done && mode == Mode::kTransaction) done = connection->Begin();
    if (done) {
      Session session(*connection);
      done = body(session);
      if (done && mode == Mode::kTransaction) done = connection->Commit();
    }
    if (done) break;
    const Failure failure = connection->last_failure;
    if (mode == Mode::kTransaction) connection->Rollback();
    if (failure == Failure::kServerGone) {
      pool_->Distrust(*connection);
      pool_->hosts.Read()->servers.at(pool_->host)->gate.NoteLoss();
    }
    const bool deadlock = failure == Failure::kDeadlock && attempt < kDeadlockAttempts;
    if ((!IsAway(failure) && !deadlock) || connection->may_have_changed) break;
    if (failure == Failure::kRefused) connection = pool_->Exchange(connection);
    if (Clock::now() + kRetryPause >= deadline) break;
    std::this_thread::sleep_for(deadlock ? kRetryPause / 10 : kRetryPause);
  }
  connection->last_used = Clock::now();
  pool_->Return(connection);
  RacePoint();
  return done;
}

}  // namespace sf::store
