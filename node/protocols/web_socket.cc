// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/web_socket.h"

#include <sodium.h>
#ifdef __APPLE__
#include <CommonCrypto/CommonDigest.h>
#else
#include <sha1.h>
#endif

#include <algorithm>
#include <array>
#include <utility>

#include "node/base/text.h"
#include "node/protocols/big_endian.h"

namespace sf {
namespace {

constexpr std::size_t kMostPayload = 32 * 1024;  // This limits only the frames that we send.
constexpr std::size_t kKeyBytes = 16;
// RFC 6455 defines these in sections 5.5 and 7.4.1.
constexpr std::size_t kMostReason = 123;
constexpr std::uint64_t kNormalClosure = 1000, kGoingAway = 1001, kServerError = 1011;

/// Returns the beginning of `text`, without a part of a character at its end.
std::string_view Shortened(std::string_view text, std::size_t most) {
  if (text.size() <= most) return text;
  while (most > 0 && (static_cast<unsigned char>(text[most]) & 0xC0U) == 0x80U) --most;
  return text.substr(0, most);
}

}  // namespace

std::string WebSocket::AcceptKey(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
#ifdef __APPLE__
  std::array<std::uint8_t, CC_SHA1_DIGEST_LENGTH> digest{};
  CC_SHA1(text.data(), static_cast<CC_LONG>(text.size()), digest.data());
#else
  std::array<std::uint8_t, SHA1_DIGEST_LENGTH> digest{};
  SHA1_CTX state;
  SHA1Init(&state);
  SHA1Update(&state, reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
  SHA1Final(digest.data(), &state);
#endif
  return EncodeBase64(std::string(digest.begin(), digest.end()));
}

std::string WebSocket::MakeKey() {
  std::string key(kKeyBytes, '\0');
  randombytes_buf(key.data(), key.size());
  return EncodeBase64(key);
}

WebSocket::WebSocket(std::unique_ptr<ByteStream> inner, Side side)
    : inner_(std::move(inner)), side_(side) {}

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
  std::string_view rest = in_;
  while (!closed_) {
    if (!frame_) frame_ = TRY(TakeFrameHead(rest, side_ == Side::kServer));
    if (!frame_) break;
    const std::string_view part =
        rest.substr(0, std::min<std::uint64_t>(rest.size(), frame_->length - arrived_));
    AppendPayload(*frame_, arrived_, part, frame_->IsControl() ? control_ : bytes);
    rest.remove_prefix(part.size());
    arrived_ += part.size();
    if (arrived_ < frame_->length) break;
    const FrameHead whole = *frame_;
    frame_.reset();
    arrived_ = 0;
    if (whole.IsControl()) TRY(HandleControl(whole.opcode, std::exchange(control_, {})));
  }
  std::string(rest).swap(in_);  // An idle stream keeps no memory.
  return {};
}

Result<void> WebSocket::HandleControl(std::uint8_t opcode, std::string_view payload) {
  if (opcode == FrameHead::kPing && !ended_) {
    // A peer that reads nothing must not fill out_. RFC 6455, section 5.5.3, allows answering only
    // the last ping.
    unanswered_ping_ = payload;
    TRY(Flush());
  }
  if (opcode != FrameHead::kClose) return {};
  closed_ = true;
  if (payload.size() < 2) return {};
  const std::uint64_t code = FromBigEndian(payload.substr(0, 2));
  if (code == kNormalClosure || code == kGoingAway) return {};
  why_ = payload.size() > 2 ? std::string(payload.substr(2))
                            : fmt::format("the peer closed the connection with code {}", code);
  return {};
}

void WebSocket::Frame(std::uint8_t opcode, std::string_view payload) {
  FrameHead head{opcode, payload.size()};
  if (side_ == Side::kClient) randombytes_buf(head.mask.emplace().data(), sizeof(FrameHead::Mask));
  AppendFrameHead(head, out_);
  AppendPayload(head, 0, payload, out_);
}

Result<bool> WebSocket::Flush() {
  while (sent_ < out_.size()) {
    const std::size_t count = TRY(inner_->Write(std::string_view(out_).substr(sent_)));
    if (count == 0) return false;
    sent_ += count;
  }
  std::string().swap(out_);
  sent_ = 0;
  if (!unanswered_ping_ || ended_) return true;
  Frame(FrameHead::kPong, *unanswered_ping_);
  unanswered_ping_.reset();
  return Flush();
}

Result<std::size_t> WebSocket::Write(std::string_view bytes) {
  if (!TRY(Flush())) return 0;
  if (framed_ == 0 && !bytes.empty()) {
    framed_ = std::min(bytes.size(), kMostPayload);
    Frame(FrameHead::kBinary, bytes.substr(0, framed_));
    if (!TRY(Flush())) return 0;
  }
  return std::exchange(framed_, 0);
}

Result<bool> WebSocket::End(std::string_view why) {
  if (!std::exchange(ended_, true)) {
    std::string payload = ToBigEndian(why.empty() ? kNormalClosure : kServerError, 2);
    payload += Shortened(why, kMostReason);
    Frame(FrameHead::kClose, payload);
  }
  return Flush();
}

void WebSocket::Ping() {
  if (ended_ || !out_.empty()) return;
  Frame(FrameHead::kPing, "");
  (void)Flush();  // The next call has the same error.
}

}  // namespace sf
