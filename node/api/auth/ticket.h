// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/api/auth/sealed_claims.h"
#include "node/base/id.h"
#include "node/base/netblock.h"
#include "node/base/request_scope.h"
#include "node/base/result.h"

namespace sf::api {

/// The right to open one stream to an instance, once and soon. It is part of a path, so that
/// browsers can use it, which cannot send a token with a WebSocket.
struct Ticket {
  using Time = std::chrono::system_clock::time_point;

  static constexpr std::chrono::seconds kLifetime{30};

  enum class To { kConsole, kScreen, kTcp };

  To to = To::kConsole;
  NodeId node;  ///< that makes the connection
  InstanceId instance = {};
  std::string instance_name = {};
  NetworkId network = {};   ///< for kTcp, as the next
  IpAddress address = {};   ///< of the instance
  std::uint16_t port = 0;   ///< not for kScreen
  bool takes_over = false;  ///< the console from its present reader
  std::string user = {};    ///< namespace and key that asked for it, and the address they came from
  Actor actor = {};         ///< the same, for events
  std::string key_nonce = {};  ///< of the actor's key

  /// "its console", "port 22": for messages.
  std::string Target() const;

  std::string Seal(const ClusterKeys& keys, Time now) const;
  /// kUnauthorized: it is not genuine, or has expired.
  static Result<Ticket> Open(const ClusterKeys& keys, std::string_view text, Time now);
};

}  // namespace sf::api
