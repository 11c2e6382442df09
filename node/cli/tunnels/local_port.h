// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <thread>

#include "node/cli/tunnels/guest_stream.h"
#include "node/protocols/bell.h"
#include "node/protocols/tunnels.h"

namespace sf::cli {

/// Listens on this machine's loopback address. Each connection leads to `to` of an instance, as
/// in POST /instances/{ref}/ticket. The client is used by a thread of this object.
class LocalPort {
 public:
  /// With `port` 0, it takes any free one. `report` gets the reasons why connections fail; without
  /// it, they are printed. The first connection gets `first`, if that has a stream.
  static Result<std::unique_ptr<LocalPort>> Listen(ApiClient& client, std::string instance,
                                                   std::string to, std::uint16_t port,
                                                   FailureReport report = {},
                                                   GreetedStream first = {});
  ~LocalPort();
  LocalPort(const LocalPort&) = delete;
  LocalPort& operator=(const LocalPort&) = delete;

  std::uint16_t port() const { return port_; }
  /// Returns when the port is closed by a failure.
  void Wait() { thread_.join(); }

 private:
  LocalPort(ApiClient& client, std::string instance, std::string to, FileDescriptor listener,
            std::uint16_t port, FailureReport report, GreetedStream first);
  void Serve();

  ApiClient& client_;
  const std::string instance_;
  const std::string to_;
  const FileDescriptor listener_;
  const std::uint16_t port_;
  const FailureReport report_;
  GreetedStream first_;
  const Bell closing_;
  Tunnels tunnels_{MakePollWatcher()};
  std::thread thread_;
};

}  // namespace sf::cli
