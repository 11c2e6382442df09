// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "compute/agent_packets.h"
#include "node/base/event_loop.h"
#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf::compute {

/// A connection to the agent in a guest, at QEMU's end of the virtio-serial port, which accepts one
/// connection at a time. It can be opened even if no process in the guest has opened the port; data
/// then waits until one does.
///
/// A guest is read at a limited rate, however much it sends. If it does not read, at most
/// kMaxQueued waits for it.
///
/// Thread: that of the loop. Its events must not destroy it.
class AgentChannel {
 public:
  struct Events {
    std::function<void(Result<nlohmann::json>)> on_packet;  ///< as AgentPacketReader::Next()
    std::function<void()> on_room;                          ///< everything queued has been sent
    std::function<void()> on_closed;                        ///< the last event
  };
  static constexpr std::size_t kMaxQueued = std::size_t{1} << 20;
  /// The limit for data from a guest per second. Each packet counts as kPacketCost more bytes.
  static constexpr std::ptrdiff_t kBytesPerSecond = std::ptrdiff_t{16} << 20;
  static constexpr std::ptrdiff_t kPacketCost = 1024;

  static Result<std::unique_ptr<AgentChannel>> Connect(EventLoop& loop,
                                                       const std::filesystem::path& socket,
                                                       Events events);

  /// False if too much is queued already; the packet is then dropped.
  bool Send(const nlohmann::json& packet);
  /// Whether the queue is empty. on_room reports when it is empty again.
  bool HasRoom() const { return sent_ == queued_.size(); }
  bool closed() const { return closed_; }
  /// Call this once a second. It resumes reading from guests that have reached their limit.
  void Refill();

 private:
  AgentChannel(EventLoop& loop, FileDescriptor socket, Events events);
  void OnReadable();
  void OnWritable();
  void Write();
  void Close();
  void Want() { watch_->Want(!closed_ && budget_ > 0, !broken_ && !HasRoom()); }

  const FileDescriptor socket_;
  const Events events_;
  AgentPacketReader reader_;
  std::string queued_;
  std::size_t sent_ = 0;  ///< how much of queued_
  std::ptrdiff_t budget_ = kBytesPerSecond;
  bool broken_ = false;  ///< nothing more can be sent
  bool closed_ = false;
  std::optional<EventLoop::Watch> watch_;
};

}  // namespace sf::compute
