// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/web_socket.h"

#include <openssl/evp.h>
#include <openssl/sha.h>
#include <sodium.h>
#include <wslay/wslay.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "node/base/check.h"

namespace sf {
namespace {

constexpr std::size_t kMostPayload = 32 * 1024;  // of a frame that we send
constexpr std::size_t kMostReason = 123;         // RFC 6455, section 5.5
constexpr std::size_t kKeyBytes = 16;

std::string ToBase64(const unsigned char* bytes, std::size_t size) {
  std::string text((size + 2) / 3 * 4 + 1, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), bytes, static_cast<int>(size));
  text.pop_back();  // the terminating NUL
  return text;
}

int MakeMask(std::uint8_t* bytes, std::size_t size, void*) {
  randombytes_buf(bytes, size);
  return 0;
}

/// The beginning of `text`, without a part of a character at its end.
std::string_view Shortened(std::string_view text, std::size_t most) {
  if (text.size() <= most) return text;
  while (most > 0 && (static_cast<unsigned char>(text[most]) & 0xC0U) == 0x80U) --most;
  return text.substr(0, most);
}

}  // namespace

void WebSocket::Free::operator()(wslay_frame_context* frames) const {
  wslay_frame_context_free(frames);
}

std::string WebSocket::AcceptKey(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest;
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return ToBase64(digest.data(), digest.size());
}

std::string WebSocket::MakeKey() {
  std::array<unsigned char, kKeyBytes> key;
  randombytes_buf(key.data(), key.size());
  return ToBase64(key.data(), key.size());
}

WebSocket::WebSocket(std::unique_ptr<ByteStream> inner, Side side)
    : inner_(std::move(inner)), side_(side), frames_([this] {
        wslay_frame_callbacks calls = {
            .send_callback = &Take, .recv_callback = &Give, .genmask_callback = &MakeMask};
        wslay_frame_context* made = nullptr;
        SF_CHECK(wslay_frame_context_init(&made, &calls, this) == 0);
        return made;
      }()) {}

WebSocket::~WebSocket() = default;

long WebSocket::Give(std::uint8_t* bytes, std::size_t size, int, void* self) {
  auto& socket = *static_cast<WebSocket*>(self);
  const std::size_t count = std::min(size, socket.in_.size() - socket.decoded_);
  if (count == 0) return -1;
  std::memcpy(bytes, socket.in_.data() + socket.decoded_, count);
  socket.decoded_ += count;
  return static_cast<long>(count);
}

long WebSocket::Take(const std::uint8_t* bytes, std::size_t size, int, void* self) {
  static_cast<WebSocket*>(self)->out_.append(reinterpret_cast<const char*>(bytes), size);
  return static_cast<long>(size);
}

Result<ByteStream::Arrival> WebSocket::Read(std::string& bytes) {
  if (closed_) {
    if (!why_.empty()) return Fail(Code::kConflict, "{}", why_);
    return Arrival::kEnd;
  }
  const Arrival arrival = TRY(inner_->Read(in_));
  if (arrival == Arrival::kNothing) return arrival;
  if (arrival == Arrival::kEnd) return Fail(Code::kUnavailable, "the connection was interrupted");
  TRY(Decode(bytes));
  return Arrival::kBytes;
}

Result<void> WebSocket::Decode(std::string& bytes) {
  while (!closed_) {
    wslay_frame_iocb frame = {};
    const ssize_t count = wslay_frame_recv(frames_.get(), &frame);
    if (count == WSLAY_ERR_WANT_READ) break;
    const bool masked = frame.mask != 0;
    if (count < 0 || frame.rsv != 0 || masked != (side_ == Side::kServer)) {
      return Fail(Code::kInvalid, "the peer does not keep to the WebSocket protocol");
    }
    const std::string_view payload(reinterpret_cast<const char*>(frame.data), frame.data_length);
    if (wslay_is_ctrl_frame(frame.opcode) == 0) {
      bytes += payload;
      continue;
    }
    control_ += payload;
    if (control_.size() == frame.payload_length) {
      TRY(HandleControl(frame.opcode, std::exchange(control_, {})));
    }
  }
  std::string().swap(in_);  // An idle stream keeps no memory.
  decoded_ = 0;
  return {};
}

Result<void> WebSocket::HandleControl(std::uint8_t opcode, std::string_view payload) {
  if (opcode == WSLAY_PING && !ended_) {
    Frame(WSLAY_PONG, payload);
    TRY(Flush());
  }
  if (opcode != WSLAY_CONNECTION_CLOSE) return {};
  closed_ = true;
  if (payload.size() < 2) return {};
  const int code =
      static_cast<unsigned char>(payload[0]) << 8 | static_cast<unsigned char>(payload[1]);
  if (code == WSLAY_CODE_NORMAL_CLOSURE || code == WSLAY_CODE_GOING_AWAY) return {};
  why_ = payload.size() > 2 ? std::string(payload.substr(2))
                            : fmt::format("the peer closed the connection with code {}", code);
  return {};
}

void WebSocket::Frame(std::uint8_t opcode, std::string_view payload) {
  wslay_frame_iocb frame = {};
  frame.fin = 1;
  frame.opcode = opcode;
  frame.mask = side_ == Side::kClient ? 1 : 0;
  frame.payload_length = payload.size();
  frame.data = reinterpret_cast<const std::uint8_t*>(payload.data());
  frame.data_length = payload.size();
  const ssize_t done = wslay_frame_send(frames_.get(), &frame);
  SF_CHECK(done == static_cast<ssize_t>(payload.size()));  // Take() takes everything.
}

Result<bool> WebSocket::Flush() {
  while (sent_ < out_.size()) {
    const std::size_t count = TRY(inner_->Write(std::string_view(out_).substr(sent_)));
    if (count == 0) return false;
    sent_ += count;
  }
  std::string().swap(out_);
  sent_ = 0;
  return true;
}

Result<std::size_t> WebSocket::Write(std::string_view bytes) {
  if (!TRY(Flush())) return 0;
  if (framed_ == 0 && !bytes.empty()) {
    framed_ = std::min(bytes.size(), kMostPayload);
    Frame(WSLAY_BINARY_FRAME, bytes.substr(0, framed_));
    if (!TRY(Flush())) return 0;
  }
  return std::exchange(framed_, 0);
}

Result<bool> WebSocket::End(std::string_view why) {
  if (!std::exchange(ended_, true)) {
    const int code = why.empty() ? WSLAY_CODE_NORMAL_CLOSURE : WSLAY_CODE_INTERNAL_SERVER_ERROR;
    std::string payload = {static_cast<char>(code >> 8), static_cast<char>(code & 0xFF)};
    payload += Shortened(why, kMostReason);
    Frame(WSLAY_CONNECTION_CLOSE, payload);
  }
  return Flush();
}

void WebSocket::Ping() {
  if (ended_ || !out_.empty()) return;
  Frame(WSLAY_PING, "");
  (void)Flush();  // The next call has the same error.
}

}  // namespace sf
