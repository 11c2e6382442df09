// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "node/api/auth/key_watch.h"
#include "node/api/auth/ticket.h"
#include "node/api/auth/used_once.h"
#include "node/api/forwarding/forward.h"
#include "node/api/forwarding/local.h"
#include "node/api/router.h"
#include "node/api/slots.h"
#include "node/cluster/cluster_view.h"
#include "node/protocols/byte_stream.h"
#include "node/store/store.h"
#include "node/types/instance_request.h"

namespace sf::api {

/// Streams of bytes to instances: the serial console, the screen, and TCP ports. A client asks for
/// a ticket, and then opens the stream with WebSocket, at any node. One node makes the connection:
/// that of the instance, or for TCP the one that serves the networks. Others pass the bytes on.
///
/// Thread: HTTP.
class Streams {
 public:
  /// Connects to a port inside a network that this node serves. The last one is a name for errors.
  using Connect = std::function<Result<std::unique_ptr<ByteStream>>(
      const NetworkId&, IpAddress, std::uint16_t, const std::string&)>;

  /// Open streams of this node, including those that it passes on.
  static constexpr std::ptrdiff_t kMostOpen = 2000;

  Streams(const store::Store& store, NodeId self, ReadClusterKeys keys, ReadCluster cluster,
          LocalInstances& local, Forward& forward, KeyWatch& key_watch, Connect connect);

  Result<TicketView> MakeTicket(const Call& call, const TicketRequest& request,
                                const Instance& instance);
  Result<http::Response> Open(const Call& call);

  const Slots& slots() const { return *slots_; }

 private:
  struct Readers;
  class Visit;
  class Visited;
  class Refusal;

  Result<void> AddTcpTarget(const Call& call, const Instance& instance, std::string_view to,
                            Ticket& ticket) const;
  Result<std::unique_ptr<ByteStream>> ConnectTo(const Ticket& ticket);
  Result<std::unique_ptr<ByteStream>> Reach(const Ticket& ticket);

  const store::Store& store_;
  const NodeId self_;
  const ReadClusterKeys keys_;
  const ReadCluster cluster_;
  LocalInstances& local_;
  Forward& forward_;
  KeyWatch& key_watch_;
  const Connect connect_;
  UsedOnce used_{2 * Ticket::kLifetime, 100'000};
  const std::shared_ptr<Slots> slots_ = std::make_shared<Slots>(kMostOpen);
  const std::shared_ptr<Readers> readers_;  ///< of the consoles; shared with the open streams
};

}  // namespace sf::api
