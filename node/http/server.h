// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"
#include "node/base/worker_pool.h"
#include "node/http/connection.h"
#include "node/http/figures.h"
#include "node/http/message.h"
#include "node/protocols/tunnels.h"

namespace sf::http {

struct Options {
  std::vector<std::string> addresses;  ///< numeric, IPv4 or IPv6; duplicates are ignored
  int port = 13000;                    ///< 0: any free one, the same on every address
  std::size_t threads = 16;
  std::size_t max_connections = 1000;
  /// For partly read requests and partly sent answers, in total.
  std::size_t max_held_bytes = std::size_t{64} << 20;
  std::chrono::milliseconds idle{5'000};  ///< how long a connection may be idle
  Limits limits;
  const TlsServer* tls = nullptr;  ///< null: plain HTTP
  Tunnels* tunnels = nullptr;      ///< for answers with a tunnel
};

/// The HTTP server: accepts connections, and passes each complete request to one handler.
///
/// A connection that waits for its client uses no thread. One thread watches all of them with
/// epoll, and passes a connection to the pool when there is work for it. Each client address has
/// its own queue, and the addresses take turns. If there are too many connections, or they use too
/// much memory, the address with the most loses one. So no client can keep others out, however many
/// connections it has and however slow it is. If there is only one address, it can use everything.
///
/// Thread: Listen() and Stop() one; the handler runs on the threads of the pool, several at a time.
/// Invariant: only the watching thread adds and removes connections. A running one is used by its
/// job alone, except for Interrupt().
class Server {
 public:
  Server(Options options, Handler handler);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Binds every address, or none after a failure. Clients that connect now wait for Start().
  Result<void> Listen();
  void Start();

  /// Accepts no more connections, and waits for answers in progress. Connected clients have one
  /// second for one more request, which may be on its way. So no client is cut off that was told
  /// that it may continue, or that has just connected. Deferred responses are made at once.
  void Stop();

  int port() const { return port_; }
  const Figures& figures() const { return figures_; }

 private:
  using Key = std::uint64_t;
  using Time = std::chrono::steady_clock::time_point;

  /// All connections of one client address.
  struct Source {
    std::size_t connections = 0;
    std::size_t held = 0;
    std::deque<Key> line;  // those with work, in order
  };
  using Sources = std::map<std::string, Source>;

  enum class State { kParked, kInLine, kRunning };
  struct Entry {
    std::unique_ptr<Connection> connection;
    Sources::iterator source;
    State state = State::kParked;
    Wait wait = {};  // if parked
    Time parked = {};
    std::size_t held = 0;  // unless it is running
  };
  using Connections = std::map<Key, Entry>;
  struct Finished {
    Key key;
    Wait wait;
  };

  void Watch();
  void Accept(int listener);
  void Add(int descriptor);
  void Remove(Connections::iterator gone);
  /// Closes a connection to make room for `newcomer`, the last one accepted, or returns false.
  bool TurnOut(Key newcomer);
  /// Closes connections as long as they use too much memory.
  void FreeMemory();
  void SetListening(bool on);

  /// Counts a connection for its client's address. It must not be in a queue.
  void Join(Entry& entry);
  void Leave(Entry& entry);

  void StandInLine(Key key, Entry& entry);
  /// Gives threads to queued connections.
  void TakeTurns();
  void Park(Key key, Entry& entry, const Wait& wait);
  void SetHeld(Entry& entry, std::size_t bytes);
  void TakeFinished();
  /// Handles connections that have waited too long, and accepts new ones again after a pause.
  void Sweep();
  /// Accepts the clients that have connected already, and then no more.
  void StopListening();
  /// Closes all connections without an answer in progress.
  void Drain();
  /// Called on a thread of the pool.
  void Finish(Key key, Wait wait);
  /// Called on any thread, for a connection whose deferred response is woken.
  void Wake(Key key);

  const Options options_;
  const Handler handler_;
  Figures figures_;
  int port_ = 0;
  FileDescriptor epoll_;
  FileDescriptor wake_;  // an eventfd: finished_ or woken_ has an entry, or stopping_ is set
  std::vector<FileDescriptor> listeners_;
  bool listening_ = true;
  Time listen_again_;
  Time swept_;

  Connections connections_;
  Sources sources_;
  std::deque<Sources::iterator> turns_;  // addresses with queued connections
  std::size_t running_ = 0;
  std::size_t held_ = 0;
  Key next_key_ = 0;
  std::atomic<bool> stopping_ = false;
  Time drain_at_;  // set when listeners_ is cleared

  std::mutex mutex_;  // protects finished_ and woken_
  std::vector<Finished> finished_;
  std::vector<Key> woken_;

  std::unique_ptr<WorkerPool> pool_;
  std::thread watcher_;
};

}  // namespace sf::http
