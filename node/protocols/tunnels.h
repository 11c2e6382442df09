// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/metrics.h"
#include "node/protocols/byte_stream.h"

namespace sf {

/// Copies bytes between pairs of streams, both ways, with one thread for all. An idle pair may stay
/// open for ever, and uses little memory. If a reader is slow, its writer has to wait.
///
/// If the target fails, the client gets the reason. A pair ends when both directions have ended, or
/// soon after the target has hung up. Clients get a ping after `ping_period` without data.
///
/// Thread: any.
class Tunnels {
 public:
  /// The reason that clients get when this object is destroyed.
  static constexpr char kClosed[] = "the program has ended";

  explicit Tunnels(std::chrono::milliseconds ping_period = std::chrono::seconds(20));
  ~Tunnels();
  Tunnels(const Tunnels&) = delete;
  Tunnels& operator=(const Tunnels&) = delete;

  /// `held` is destroyed when the pair ends.
  void Add(std::unique_ptr<ByteStream> client, std::unique_ptr<ByteStream> target,
           std::shared_ptr<void> held = nullptr);
  /// Ends all pairs, and tells the clients `why`. Later ones are ended at once.
  void Stop(const std::string& why);

  const Count& open() const { return open_; }
  /// In both directions since the start.
  const Count& bytes() const { return bytes_; }

 private:
  using Key = std::uint64_t;
  using Time = std::chrono::steady_clock::time_point;

  /// One direction of a pair.
  struct Way {
    std::string bytes = {};  ///< read, but not written yet
    bool read_end = false;
    bool told_end = false;
    bool quiet = false;  ///< nothing was written since the last PingIdle()
  };
  struct Pair {
    std::unique_ptr<ByteStream> client;
    std::unique_ptr<ByteStream> target;  ///< null: it has failed
    std::shared_ptr<void> held;
    Way up = {};  ///< from the client
    Way down = {};
    Time until = Time::max();  ///< for the client's end, after that of the target
  };

  void Run();
  void TakeNew();
  void PingIdle();
  /// Copies what is there. False if the pair has ended.
  bool Work(Key key, Pair& pair);
  /// Whether there may be more to do at once.
  Result<bool> Copy(ByteStream& from, ByteStream& to, Way& way);
  static bool Discard(Pair& pair);

  const std::chrono::milliseconds ping_period_;
  FileDescriptor epoll_;
  FileDescriptor wake_;
  std::mutex mutex_;  // protects the next two
  std::vector<Pair> new_;
  std::string stopped_;  // why; empty while running
  Count open_ = 0;
  Count bytes_ = 0;

  // Of the thread:
  std::map<Key, Pair> pairs_;
  std::set<Key> ready_;
  std::set<Key> ending_;
  Time next_ping_ = {};
  Key next_ = 1;
  std::thread thread_;
};

}  // namespace sf
