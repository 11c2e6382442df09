// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gossip/member.h"
#include "node/base/event_loop.h"
#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf::gossip {

class Envelope;
struct TransportCounters;
struct Stream;

/// TCP between members: frames of two bytes of length and a sealed text. The first frame, the
/// hello, names the purpose of the connection and the port on which its sender listens, which
/// identifies the sender to the protocol. Answers to a streamed datagram return on the same stream.
///
/// A connection has one of two purposes. For datagrams: the node that opened it closes it after a
/// second without traffic. As a sentinel: it stays open without traffic, and only its end matters.
///
/// Strangers may connect, so everything is limited: the number of connections, in total and per
/// host; the time until the hello, which only a member can seal, and until the end; the bytes
/// received and the bytes queued.
///
/// Thread: loop. Callbacks may call methods of this class.
class Streams {
 public:
  static constexpr std::size_t kMaxPerHost = 8;
  static constexpr std::size_t kMaxAccepted = 1024;
  static constexpr std::size_t kMaxMade = 256;
  static constexpr std::size_t kMaxBytes = 16u << 20;  ///< received per connection; queued to send
  static constexpr std::size_t kMaxWaiting = 4096;     ///< datagrams, until a connection is open
  static constexpr Duration kHelloTime = std::chrono::seconds(3);
  static constexpr Duration kConnectTime = std::chrono::seconds(1);
  static constexpr Duration kQuietTime = std::chrono::seconds(1);
  static constexpr Duration kStreamTime = std::chrono::seconds(10);

  struct Callbacks {
    std::function<void(const Address& from, std::string_view text, Stream& stream)> on_datagram;
    std::function<void(const Address& peer)> on_refused;   ///< no process listens there
    std::function<void(const Address& peer)> on_accepted;  ///< the kernel accepted a check
    std::function<void(const Address& peer)> on_sentinel_ended;
    /// A connection could not be opened. `sealed`: the messages for it.
    std::function<void(const Address& peer, std::vector<std::string> sealed)> on_undelivered;
  };

  /// Listens at exactly `self`.
  static Result<std::unique_ptr<Streams>> Listen(EventLoop& loop, const Address& self,
                                                 Envelope& envelope, Callbacks callbacks,
                                                 TransportCounters& counters);
  ~Streams();
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  /// Uses the existing connection, or a new one. False, with `sealed` unchanged, if there is none
  /// that can take it.
  bool Send(const Address& to, std::vector<std::string>&& sealed);
  /// Sends on a stream that has just delivered a datagram.
  void Reply(Stream& stream, const std::string& sealed);
  /// Checks whether a process listens there, and sends `sealed` if so.
  void Check(const Address& to, std::vector<std::string> sealed);

  void OpenSentinel(const Address& to);
  void CloseSentinel(const Address& to);

 private:
  friend struct Stream;
  enum class Purpose : std::uint8_t { kDatagrams, kCheck, kSentinel };

  Streams(EventLoop& loop, const Address& self, FileDescriptor listener, Envelope& envelope,
          Callbacks callbacks, TransportCounters& counters);
  void Accept();
  bool HasRoomFor(std::uint32_t host) const;
  /// Returns the existing connection, a new one, or nullptr.
  Stream* Connect(const Address& to, Purpose purpose);
  void OnConnected(Stream& stream, int status);
  void Read(Stream& stream);
  void OnBytes(Stream& stream, std::string_view bytes);
  bool TakeFrame(Stream& stream, std::string_view sealed);
  bool TakeHello(Stream& stream, std::string_view hello);
  void OnTime(Stream& stream);
  void Write(Stream& stream, const std::vector<std::string>& sealed);
  void Expel(Stream& stream);
  void Lose(Stream& stream);
  void Close(Stream& stream);

  EventLoop& loop_;
  const Address self_;
  Envelope& envelope_;
  const Callbacks callbacks_;
  TransportCounters& counters_;
  // Not uv_listen(): without a free descriptor, libuv 1.44 repeats accept() and blocks the loop.
  const FileDescriptor listener_;
  EventLoop::Watch listening_;
  EventLoop::Alarm listen_again_;
  std::set<Stream*> accepted_;
  std::map<std::uint32_t, std::size_t> per_host_;  // of accepted connections
  std::map<std::pair<Address, Purpose>, Stream*> made_;
  std::unique_ptr<char[]> buffer_;
};

}  // namespace sf::gossip
