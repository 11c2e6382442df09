// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/file_descriptor.h"
#include "node/cli/client.h"
#include "node/types/endpoints/instances.h"

// A stream leads through the API to the console, the screen or a port of an instance.
namespace sf::cli {

Result<std::unique_ptr<ByteStream>> OpenStream(ApiClient& client, const std::string& instance,
                                               const TicketRequest& target);

using FailureReport = std::function<void(const std::string& why)>;

/// Makes `socket` the local end of a tunnel. `report` learns why the other end has failed.
std::unique_ptr<ByteStream> MakeLocalEnd(FileDescriptor socket, FailureReport report);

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

}  // namespace sf::cli
