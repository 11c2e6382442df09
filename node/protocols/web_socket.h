// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/protocols/byte_stream.h"
#include "node/protocols/web_socket_frame.h"

namespace sf {

/// WebSocket (RFC 6455) over another stream, after its handshake. The bytes are the payload of all
/// text and binary messages, and are sent as binary ones. It answers pings.
///
/// A close frame ends one direction, as for a TCP connection: the other side may send the rest of
/// its data before it closes as well. A stream that ends without one is broken.
class WebSocket : public ByteStream {
 public:
  enum class Side { kServer, kClient };

  WebSocket(std::unique_ptr<ByteStream> inner, Side side);

  int descriptor() const override { return inner_->descriptor(); }
  /// Fails with kConflict and the peer's reason, if the peer said that this is no regular end.
  Result<Arrival> Read(std::string& bytes) override;
  Result<std::size_t> Write(std::string_view bytes) override;
  Result<bool> End(std::string_view why = {}) override;
  void Ping() override;

  /// Returns the value of Sec-WebSocket-Accept for that of Sec-WebSocket-Key.
  static std::string AcceptKey(std::string_view key);
  static std::string MakeKey();

 private:
  Result<void> Decode(std::string& bytes);
  Result<void> HandleControl(std::uint8_t opcode, std::string_view payload);
  void Frame(std::uint8_t opcode, std::string_view payload);
  /// Returns whether everything in out_ was sent.
  Result<bool> Flush();

  const std::unique_ptr<ByteStream> inner_;
  const Side side_;
  std::string in_;                  // These bytes have arrived, and are not decoded yet.
  std::optional<FrameHead> frame_;  // The payload of this frame is arriving.
  std::uint64_t arrived_ = 0;       // So many bytes of that payload are decoded.
  std::string control_;             // The payload of a control frame is collected here.
  std::string out_;                 // These frames wait to be sent.
  std::optional<std::string> unanswered_ping_;
  std::size_t sent_ = 0;
  std::size_t framed_ = 0;  // So many bytes of the caller are in out_.
  bool closed_ = false;     // The peer has sent its close frame.
  bool ended_ = false;      // This side has sent its close frame.
  std::string why_;         // The peer has given this reason, if it was no regular end.
};

}  // namespace sf
