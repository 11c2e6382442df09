// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/protocols/bell.h"
#include "node/protocols/tunnels.h"

namespace sf::cli {

/// Returns console, forward and screen, which lead into an instance through the API.
std::vector<Verb> StreamVerbs();

/// Records why a stream has ended. It is empty after a regular end.
class FirstCause {
 public:
  void Set(std::string_view why) {
    const std::lock_guard lock(mutex_);
    if (text_.empty()) text_ = why;
  }
  std::string Take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(text_, "");
  }
  std::string Get() const {
    const std::lock_guard lock(mutex_);
    return text_;
  }

 private:
  mutable std::mutex mutex_;
  std::string text_;
};

/// Recognises "~." at the beginning of a line in what is typed.
class EscapeFilter {
 public:
  /// Returns the part of `typed` that the guest gets.
  std::string Filter(std::string_view typed);
  bool ended() const { return ended_; }

 private:
  enum class After { kLineEnd, kTilde, kOther };
  After after_ = After::kLineEnd;
  bool ended_ = false;
};

/// Holds a stream to a server that speaks first, and what it has said so far.
struct GreetedStream {
  std::unique_ptr<ByteStream> stream;
  std::string greeting;
};

/// OpenSSH 9.8 and later penalise an address, and all streams come from the same one.
inline constexpr std::string_view kSshPenalty =
    "its SSH server is temporarily refusing connections, probably after failed logins; this "
    "usually lasts under a minute, and at most ten";

inline constexpr std::chrono::seconds kGreetingPatience{30};

/// Connects to port 22 of an instance. kNotReady: no server answers there, or kSshPenalty.
Result<GreetedStream> GreetSshServer(ApiClient& client, const std::string& instance,
                                     std::chrono::nanoseconds patience = kGreetingPatience);

/// Prints the greeting, and connects standard input and output to the stream until it ends.
Result<void> RelayStandardStreams(GreetedStream server);

/// Listens on this machine's loopback address. Each connection leads to `to` of an instance, as
/// in POST /instances/{ref}/ticket. The client is used by a thread of this object.
class LocalPort {
 public:
  using Report = std::function<void(const std::string&)>;

  /// With `port` 0, it takes any free one. `report` gets the reasons why connections fail; without
  /// it, they are printed. The first connection gets `first`, if that has a stream.
  static Result<std::unique_ptr<LocalPort>> Listen(ApiClient& client, std::string instance,
                                                   std::string to, std::uint16_t port,
                                                   Report report = {}, GreetedStream first = {});
  ~LocalPort();
  LocalPort(const LocalPort&) = delete;
  LocalPort& operator=(const LocalPort&) = delete;

  std::uint16_t port() const { return port_; }
  /// Returns when the port is closed by a failure.
  void Wait() { thread_.join(); }

 private:
  LocalPort(ApiClient& client, std::string instance, std::string to, FileDescriptor listener,
            std::uint16_t port, Report report, GreetedStream first);
  void Serve();

  ApiClient& client_;
  const std::string instance_;
  const std::string to_;
  const FileDescriptor listener_;
  const std::uint16_t port_;
  const Report report_;
  GreetedStream first_;
  const Bell closing_;
  Tunnels tunnels_{MakePollWatcher()};
  std::thread thread_;
};

}  // namespace sf::cli
