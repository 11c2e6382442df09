// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "node/protocols/byte_stream.h"

struct wslay_frame_context;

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
  ~WebSocket() override;

  int descriptor() const override { return inner_->descriptor(); }
  /// kConflict, with the peer's reason, if the peer said that this is no regular end.
  Result<Arrival> Read(std::string& bytes) override;
  Result<std::size_t> Write(std::string_view bytes) override;
  Result<bool> End(std::string_view why = {}) override;
  void Ping() override;

  /// The value of Sec-WebSocket-Accept for that of Sec-WebSocket-Key.
  static std::string AcceptKey(std::string_view key);
  static std::string MakeKey();

 private:
  struct Free {
    void operator()(wslay_frame_context* frames) const;
  };

  static long Give(std::uint8_t* bytes, std::size_t size, int flags, void* self);
  static long Take(const std::uint8_t* bytes, std::size_t size, int flags, void* self);

  Result<void> Decode(std::string& bytes);
  Result<void> HandleControl(std::uint8_t opcode, std::string_view payload);
  void Frame(std::uint8_t opcode, std::string_view payload);
  /// Whether everything in out_ was sent.
  Result<bool> Flush();

  const std::unique_ptr<ByteStream> inner_;
  const Side side_;
  const std::unique_ptr<wslay_frame_context, Free> frames_;
  std::string in_;  // received, but not decoded yet
  std::size_t decoded_ = 0;
  std::string out_;  // frames to send
  std::size_t sent_ = 0;
  std::size_t framed_ = 0;  // bytes of the caller that are in out_
  std::string control_;     // the payload of a control frame that is arriving
  bool closed_ = false;     // the peer has sent its close frame
  bool ended_ = false;      // so have we
  std::string why_;         // the peer's reason, if it was no regular end
};

}  // namespace sf
