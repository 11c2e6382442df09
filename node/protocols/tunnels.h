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

#include "node/base/metrics.h"
#include "node/protocols/bell.h"
#include "node/protocols/byte_stream.h"
#include "node/protocols/watcher.h"

namespace sf {

/// Copies bytes between pairs of streams, both ways, with one thread for all. An idle pair may stay
/// open for ever, and uses little memory. If a reader is slow, its writer has to wait.
///
/// If the target fails, the client gets the reason. A pair ends when both directions have ended, or
/// soon after either end has hung up. Clients get a ping after `ping_period` without data.
///
/// Thread: any.
class Tunnels {
 public:
  /// Clients get this reason when this object is destroyed.
  static constexpr char kClosed[] = "the program has ended";

  explicit Tunnels(std::unique_ptr<Watcher> watcher = MakeEpollWatcher(),
                   std::chrono::milliseconds ping_period = std::chrono::seconds(20));
  ~Tunnels();
  Tunnels(const Tunnels&) = delete;
  Tunnels& operator=(const Tunnels&) = delete;

  /// `held` is destroyed when the pair ends.
  void Add(std::unique_ptr<ByteStream> client, std::unique_ptr<ByteStream> target,
           std::shared_ptr<void> held = nullptr);
  /// Ends all pairs, and tells the clients `why`. Later ones are ended at once.
  void Stop(const std::string& why);

  const Count& open() const { return open_; }
  /// Counts both directions since the start.
  const Count& bytes() const { return bytes_; }

 private:
  using Key = Watcher::Key;
  using Time = std::chrono::steady_clock::time_point;

  /// Holds one direction of a pair.
  struct Way {
    std::string bytes = {};  ///< These were read, and are not written yet.
    bool read_end = false;
    bool told_end = false;
    bool quiet = false;  ///< Nothing was written since the last PingIdle().
  };
  struct Pair {
    std::unique_ptr<ByteStream> client;
    std::unique_ptr<ByteStream> target;  ///< It is null if it has failed.
    std::shared_ptr<void> held;
    Way up = {};  ///< This way begins at the client.
    Way down = {};
    Time until = Time::max();  ///< After one end is gone, the other has this long.
  };

  void Run();
  void TakeNew();
  void PingIdle();
  /// Copies what is there. Returns false if the pair has ended.
  bool Work(Key key, Pair& pair);
  /// Returns whether there may be more to do at once.
  Result<bool> Copy(ByteStream& from, ByteStream& to, Way& way);
  static bool Discard(Pair& pair);
  static Watcher::Wishes WishesOf(const Pair& pair);

  const std::chrono::milliseconds ping_period_;
  const std::unique_ptr<Watcher> watcher_;
  const Bell wake_;
  std::mutex mutex_;  // It protects the next two members.
  std::vector<Pair> new_;
  std::string stopped_;  // The reason is empty while the thread runs.
  Count open_ = 0;
  Count bytes_ = 0;

  // Only the thread uses these members.
  std::map<Key, Pair> pairs_;
  std::set<Key> ready_;
  std::set<Key> ending_;
  Time next_ping_ = {};
  Key next_ = 1;
  std::thread thread_;
};

}  // namespace sf
