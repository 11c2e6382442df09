// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/base/address_block.h"
#include "node/http/deferred.h"
#include "node/http/exchange.h"
#include "node/http/figures.h"
#include "node/http/message.h"
#include "node/http/request_reader.h"
#include "node/http/socket.h"
#include "node/protocols/tunnels.h"

namespace sf::http {

struct Limits {
  std::size_t head = 16 * 1024;
  std::size_t body = 1024 * 1024;
  /// Selects, by their heads, the requests whose bodies are read in pieces and may have any size.
  std::function<bool(const Request&)> streams_body = [](const Request&) { return false; };
  /// From the first to the last byte of a request or handshake.
  std::chrono::milliseconds request{10'000};
  std::chrono::milliseconds write{30'000};  ///< for a whole answer
  /// For each piece of a streamed body, in either direction.
  std::chrono::milliseconds piece{10'000};
  /// How long, and for how many bytes, the server still reads from a client that it refuses.
  /// Closing a connection with unread data sends a reset, and the client would lose the answer.
  std::chrono::milliseconds linger{1'000};
  std::size_t linger_bytes = 1024 * 1024;
  std::vector<AddressBlock> proxies = {};  ///< whose X-Forwarded-For is trusted
};

/// A connection waits for one of these.
struct Wait {
  enum class For {
    kTurn,     ///< nothing: its next request is here
    kRequest,  ///< the first byte of a request, or more of a handshake
    kInput,    ///< more of a request, until `until`
    kRoom,     ///< that the client reads more of its answer, until `until`
    kWake,     ///< that its deferred response is woken, until `until`
    kTunnel,   ///< nothing: it is no longer HTTP, see LeaveTo()
    kEnd,      ///< nothing: it can be closed
  };
  For what = For::kEnd;
  Deadline until = {};
};

/// One client's connection: a request, its answer, the next request.
///
/// A slow client uses no thread: the connection stores the received part of its request, or the
/// unsent part of its answer. Only streamed bodies use a thread while they wait. Their number is
/// limited where they are requested.
///
/// Thread: one at a time; Interrupt() from any while the object lives.
class Connection {
 public:
  /// Plain HTTP if `tls` is null. Once `last` is set, each answer says that the connection closes.
  Connection(int descriptor, const Limits& limits, const Handler& handler, const TlsServer* tls,
             Figures& figures, const std::atomic<bool>& last)
      : limits_(limits),
        handler_(handler),
        tls_(tls),
        figures_(figures),
        last_(last),
        socket_(std::make_unique<Socket>(descriptor)),
        client_address_(socket_->remote_address()),
        reader_(*socket_) {}

  /// Continues as far as possible without waiting for the peer, and at most to the end of one
  /// answer. Call it when the event that it waits for has happened, or after the timeout.
  [[nodiscard]] Wait Advance();

  /// Ends a streamed answer or upload. Others continue.
  void Interrupt() {
    interrupted_ = true;
    socket_->StopReading();
  }

  /// Gives the connection to `tunnels`, after Wait::For::kTunnel. Only its destructor may follow.
  void LeaveTo(Tunnels& tunnels);

  /// See Deferred::OnWake(). Call it after Wait::For::kWake.
  void OnWake(std::function<void()> listener) { deferred_->OnWake(std::move(listener)); }

  int descriptor() const { return socket_->descriptor(); }
  /// The client of the last request; before the first one, the peer.
  const std::string& client_address() const { return client_address_; }
  /// Bytes of memory that are used while waiting for the peer.
  std::size_t held() const {
    return reader_.buffered() + request_.body.capacity() + out_.capacity() +
           (deferred_ ? deferred_->held() : 0);
  }

 private:
  enum class Phase { kGreet, kHead, kBody, kDeferred, kAnswer, kLinger };

  Wait Greet();
  Wait ReadHead();
  Wait ReadBody();
  /// Waits for the rest of a request, or refuses it if its time is over.
  Wait AwaitRest();
  Wait Handle(const Handler& handler);
  Wait Resume();
  Wait HandleStream();
  Wait SendAnswer();
  Wait Linger();

  Wait Send(std::string bytes, bool keep_alive, bool linger);
  /// Takes more of the answer from its parts. False at its end.
  bool TakeParts();
  Wait OpenTunnel(const Reply& reply);
  /// Sends a reply whose body is streamed.
  Wait SendStream(const Reply& reply);
  /// Answers a request that could not be read, unless the peer has gone.
  Wait Refuse(const Error& error, int status_of_too_large);
  Wait SendError(int status, const std::string& message, bool linger);
  Result<void> InviteBody();

  const Limits& limits_;
  const Handler& handler_;
  const TlsServer* const tls_;
  Figures& figures_;
  const std::atomic<bool>& last_;
  std::unique_ptr<Socket> socket_;
  std::string client_address_;
  RequestReader reader_;
  std::atomic<bool> interrupted_ = false;

  Phase phase_ = Phase::kGreet;
  Deadline until_ = {};  // of the phase; not set before its first byte
  RequestHead head_;
  Request request_;
  std::string out_;                 // an answer, of which sent_ bytes are sent
  std::optional<BodyParts> parts_;  // follow it
  std::size_t sent_ = 0;
  std::size_t dropped_ = 0;
  bool without_body_ = false;
  bool keep_alive_ = false;
  bool linger_ = false;
  std::shared_ptr<Tunnel> tunnel_;
  std::shared_ptr<Deferred> deferred_;
};

}  // namespace sf::http
